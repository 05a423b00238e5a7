using System.Buffers;
using System.Collections.Immutable;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Exchanges.Policies;
using Broker.Metadata.Fields;
using Broker.Model.Acls;
using FsCheck.Xunit;
using MessagePack;
using Xunit;

namespace Broker.Metadata.Tests;

public sealed class RecordCodecTests
{
    [Fact]
    public void Every_kind_is_read_back_as_it_was_written()
    {
        MetadataRecord[] records =
        [
            new ClusterCreated(Cluster.Id, 1),
            new ReplicationDefaultSet(3),
            new StaticSettingsReported(new(3), Config("log.retention.ms", "-1")),
            new TeamSet(new("red.", 1, 2, null, AllowRestore: true)),
            new TeamRemoved("red."),
            new ProtectionChanged("red.", IsPrefix: true),
            new VirtualHostDeclaration("v"),
            new VirtualHostConfigured("v", "quorum", "text", ["tag"]),
            new ExchangeDeclaration("v", "x", "topic"),
            new MessageKeyCreated("00FF"),
            new PolicyDeclaration("v", "p", IsOperator: true, "^q", Priority: -1) { Creator = ",red" },
            new PoliciesApplied("v", "q", Cluster.Topic(1), null, "p"),
            new QueueDeclaration("v", "q") { Id = Cluster.Topic(1), Policy = FieldTable.Of(("a", FieldValue.Of(1))) },
            new QueueOverrides(Cluster.Topic(1), ["share.record.ttl.ms"]),
            new BindingDeclaration("v", "x", BindingKind.Topic, "t", "#"),
            new DeclarationRemoved(new VirtualHostDeclaration("v")),
            new TopicCharged(Cluster.Topic(1), "User:red"),
            new SingleReplicaCreated(Cluster.Topic(1), true),
            new TopicRestoreChanged(Cluster.Topic(1), new(7, Cluster.Topic(2), WithGroups: true)),
            new OffsetGapsRestored(Cluster.Topic(1), [new(0, 3, 1_000_000_000_000)]),
            new TopicCopyChanged(Cluster.Topic(1), new("kafka", Cluster.Topic(2), 7, true, 9)),
            new TopicOriginChanged(Cluster.Topic(1), new(1007, new(8, 9, -1))),
            new QueueDeletionChanged("jobs", new(Cluster.Topic(1), new(1), new(Guid.NewGuid()))),
            Cluster.Broker(1, "rack"),
            new BrokerFenced(new(1), new(Guid.NewGuid())),
            new BrokerUnfenced(new(1), new(Guid.NewGuid())),
            new TopicCreated(Cluster.Topic(1), "t", [Cluster.Ids(1, 2), Cluster.Ids(2)], Config("retention.ms", "5")),
            new TopicDeleted(Cluster.Topic(1)),
            new PartitionsAdded(Cluster.Topic(1), 2, [Cluster.Ids(3)]),
            new LeadershipReported([Cluster.Report(1, 0, 4, 1, 1, 2)]),
            new ProducerIdsAllocated(new(1), 0, 1000),
            new PartitionsReassigned([new PartitionTarget(Cluster.Topic(1), 2, Cluster.Ids(3, 1))]),
            new ReassignmentsFinished([new FinishedMove(Cluster.Topic(1), 2, 77)]),
            new FeatureLevelRaised(2),
            new BrokerDraining(new(3), true),
            new AccessChanged([AclBinding.RoleMember("ops", "alice")], [], [new(new("alice"), "key", 5)]),
            new FormerPasswords("alice", [new("alice", 1, 4096, "a", "b", "c")], [new("alice", 2, 1, "d", "", "")]),
            new BrokerUnregistered(new(3)),
            new RemoteStorageClaimed(1, 2, 3, 4, [new(Guid.NewGuid())]),
            new PartitionsPinned(Cluster.Topic(1), [0, 2], true),
            new TopicConfigsChanged(Cluster.Topic(1), Config("retention.ms", "7")),
            new GroupConfigsChanged("g", Config("consumer.session.timeout.ms", "50000")),
            new BrokerConfigsChanged(new(3), Config("log.retention.ms", "7")),
        ];
        byte[] bytes = RecordCodec.Encode(records);
        IReadOnlyList<MetadataRecord> back = RecordCodec.Decode(new ReadOnlySequence<byte>(bytes));
        Assert.Equal(records.Select(record => record.GetType()), back.Select(record => record.GetType()));
        Assert.Equal(bytes, RecordCodec.Encode(back));
        Assert.Equal(
            typeof(MetadataRecord).Assembly.GetTypes()
                .Count(type => type.IsSubclassOf(typeof(MetadataRecord)) && !type.IsAbstract),
            records.Length);
    }

    [Fact]
    public void A_kind_from_the_future_is_refused_by_name_not_skipped()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(buffer);
        writer.WriteArrayHeader(2);
        writer.Write(1);
        writer.WriteArrayHeader(1);
        writer.WriteArrayHeader(2);
        writer.Write(77);
        writer.WriteNil();
        writer.Flush();
        var e = Assert.Throws<NewerVersionException>(
            () => RecordCodec.Decode(new ReadOnlySequence<byte>(buffer.WrittenMemory)));
        Assert.Contains("kind 77", e.Message, StringComparison.Ordinal);
    }

    [Property(MaxTest = 500)]
    public void Damaged_bytes_give_one_kind_of_error(byte[] noise, byte at)
    {
        byte[] bytes = RecordCodec.Encode(
            [Cluster.Broker(1, "rack"), new LeadershipReported([Cluster.Report(1, 0, 4, 1, 1)])]);
        for (int i = 0; i < noise.Length; i++)
        {
            bytes[(at + i) % bytes.Length] = noise[i];
        }

        try
        {
            RecordCodec.Decode(new ReadOnlySequence<byte>(bytes));
        }
        catch (MetadataRecordException)
        {
        }
    }

    private static ImmutableSortedDictionary<string, string> Config(string name, string value) =>
        ImmutableSortedDictionary<string, string>.Empty.Add(name, value);
}
