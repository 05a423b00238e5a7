using Broker.Model;
using Broker.Raft;
using Broker.Storage;
using Xunit;

namespace Broker.Replication.Tests.Hosting;

/// <summary>An invalid message is its sender's fault. A valid one that contradicts the log is a violation.</summary>
public sealed class FaultyPeerTests
{
    private static readonly PartitionId Id = TestCluster.Group();

    private static readonly Dictionary<string, Func<Forgery, Forgery>> Faults = new()
    {
        ["ends before it starts"] = valid => valid.Bare(valid.Message with { LastIndex = new(1) }),
        ["entries are missing"] = valid => valid.Bare(valid.Message),
        ["negative index"] = valid => valid.Empty(valid.Message with { PrevIndex = new(-2) }),
        ["index overflows"] = valid => valid.Empty(valid.Message with { PrevIndex = new(long.MaxValue) }),
        ["term before the first entry"] = valid => valid.Empty(valid.Message with { PrevIndex = LogIndex.Zero }),
        ["term overflows"] = valid => valid.Empty(valid.Message with { Term = new(int.MaxValue) }),
        ["unknown kind"] = valid => valid.Bare(valid.Message with { Kind = (MessageKind)99, Term = new(90) }),
        ["snapshot of a later term"] = valid =>
            valid.Bare(valid.Message with { Kind = MessageKind.BeginAnew, PrevTerm = new(90) }),
        ["flushed more than it matched"] = valid =>
            valid.Bare(valid.Message with { Kind = MessageKind.AppendReply, Match = new(900) }),
        ["entries of a later term"] = valid => valid.OfTerm(new(90)),
        ["entries of an earlier term"] = valid => valid.OfTerm(Term.Zero),
        ["entries in a heartbeat"] = valid =>
            valid with { Message = valid.Message with { Kind = MessageKind.Heartbeat } },
        ["wrong checksum"] = valid => valid with { FlipsBit = true },
        ["gap in the indexes"] = valid => valid.Second(entry => entry with { Index = entry.Index + 1 }),
        ["gap in the offsets"] = valid => valid.Second(entry => entry with { Offset = entry.Offset + 1 }),
        ["offsets go back"] = valid => valid.Second(entry => entry with { OffsetSpan = -1 }),
        ["gap after the log"] = valid => valid with
        {
            Message = valid.Message with { Term = valid.Message.Term.Next() },
            Entries = [.. valid.Entries.Select(entry => entry with { Offset = entry.Offset + 1 })],
        },
        ["unreadable configuration"] = valid =>
            valid.Second(entry => entry with { Kind = EntryKind.Configuration, OffsetSpan = 0 }),
        ["short log start"] = valid => valid.Second(entry => entry with { Kind = EntryKind.LogStart, OffsetSpan = 0 }),
    };

    public static TheoryData<string> FaultNames => [.. Faults.Keys];

    [Theory]
    [MemberData(nameof(FaultNames))]
    public async Task An_invalid_message_closes_the_connection_and_leaves_the_follower_unchanged(string fault)
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        (TestBroker leader, TestBroker follower) = await FillAsync(cluster);
        Replica replica = follower.ReplicaOf(Id);
        (Term, LogIndex) before = (replica.Status.Term, replica.Log.LastIndex);
        PeerChannel channel = leader.Mesh.BulkChannel(follower.Id)!;

        Assert.True(channel.TrySend(Faults[fault](NextAppend(replica)).ToFrame()));

        await Eventually.BecomesTrue(() => channel.IsClosed || follower.Fatal is not null);
        Assert.Null(follower.Fatal);
        Assert.Equal(before, (replica.Status.Term, replica.Log.LastIndex));
        await cluster.ProposeAsync(3, 2);
        await cluster.AllHaveAsync(5);
    }

    [Fact]
    public async Task An_append_that_contradicts_a_committed_entry_fails_the_replica()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        (TestBroker leader, TestBroker follower) = await FillAsync(cluster);
        Forgery valid = NextAppend(follower.ReplicaOf(Id));
        Term later = valid.Message.Term.Next();

        leader.Mesh.BulkChannel(follower.Id)!.TrySend(
            valid.Empty(valid.Message with { Term = later, PrevTerm = later }).ToFrame());

        await Eventually.BecomesTrue(() => follower.Fatal is not null);
        Assert.IsType<RaftInvariantException>(follower.Fatal);
    }

    [Fact]
    public async Task A_leader_whose_entry_is_corrupt_in_memory_fails_and_is_replaced()
    {
        await using TestCluster cluster = await TestCluster.StartAsync(new ClusterOptions { IsolatesFailures = true });
        (TestBroker leader, _) = await FillAsync(cluster);

        Assert.True(leader.ReplicaOf(Id).TryPropose(new TestProposal([1, 2, 3]) { IsCorrupt = true }));

        await Eventually.BecomesTrue(() => leader.Failure is not null);
        Assert.IsType<InvalidDataException>(leader.Failure);
        await leader.KillAsync();
        await cluster.ProposeAsync(3, 2);
        await cluster.AllHaveAsync(5);
        Assert.All(cluster.Brokers.Where(broker => broker.IsUp), broker => Assert.Null(broker.Failure));
    }

    // Health reports a partition whose followers have left the in-sync set.
    [Fact]
    public async Task Followers_that_refuse_what_their_leader_finds_valid_leave_the_in_sync_set()
    {
        var options = new ClusterOptions();
        await using TestCluster cluster = await TestCluster.StartAsync(
            options with { Host = options.Host with { LagLimit = TimeSpan.FromSeconds(1) } });
        (TestBroker leader, _) = await FillAsync(cluster);
        foreach (TestBroker follower in await cluster.FollowersAsync())
            follower.RefusesEntries = true;

        TestCluster.Propose(leader, "refused");

        await Eventually.BecomesTrue(() => leader.ReplicaOf(Id).Status.InSync.Length < 2);
        Assert.All(cluster.Brokers, broker => Assert.Null(broker.Fatal));
        await cluster.AllHaveAsync(3);
    }

    [Fact]
    public async Task An_inconsistent_snapshot_is_a_malformed_response()
    {
        await using TestCluster cluster = await TestCluster.StartAsync();
        (TestBroker leader, _) = await FillAsync(cluster);
        LogBase valid = (await leader.ReplicaOf(Id).BaseAsync(owner => owner.Base(), CancellationToken.None))!;
        LogCheckpoint state = valid.Checkpoint;
        LogBase[] invalid =
        [
            valid with { Index = state.Index + 1 },
            valid with { Term = state.Term.Next() },
            valid with { NextOffset = new(-1) },
            valid with { Checkpoint = state with { State = state.State[..12] } },
            valid with { Segments = [new(valid.Index + 1, 1, 100, 0)] },
        ];

        Assert.Equal(PeerCallStatus.Ok, Receive(valid));
        Assert.All(invalid, snapshot => Assert.Equal(PeerCallStatus.Failed, Receive(snapshot)));

        PeerCallStatus Receive(LogBase snapshot) => Rebuilds.SnapshotCall.ResultOf(
            Id, new PeerReply(PeerCallStatus.Ok, snapshot.ToBytes()), leader.Id, leader.Mesh.Context.Log).Status;
    }

    private static async Task<(TestBroker Leader, TestBroker Follower)> FillAsync(TestCluster cluster)
    {
        await cluster.ProposeAsync(0, 3);
        await cluster.AllHaveAsync(3);
        (TestBroker leader, TestBroker follower) = (await cluster.LeaderAsync(), (await cluster.FollowersAsync())[0]);
        await Eventually.BecomesTrue(() => leader.Mesh.BulkChannel(follower.Id) is not null);
        return (leader, follower);
    }

    private static Forgery NextAppend(Replica follower)
    {
        (Term term, LogIndex last) = (follower.Status.Term, follower.Log.LastIndex);
        var first = new EntryHeader
        {
            Index = last + 1,
            Term = term,
            Kind = EntryKind.Data,
            Offset = follower.Log.NextOffset,
            OffsetSpan = 1,
            Mark = default,
        };
        var append = new RaftMessage
        {
            Kind = MessageKind.Append,
            Term = term,
            PrevIndex = last,
            PrevTerm = term,
            LastIndex = last + 2,
            EntriesTerm = term,
        };
        return new(append, [first, first with { Index = last + 2, Offset = first.Offset + 1 }]);
    }

    private sealed record Forgery(RaftMessage Message, EntryHeader[] Entries, bool FlipsBit = false)
    {
        public Forgery Bare(RaftMessage message) => this with { Message = message, Entries = [] };

        public Forgery Empty(RaftMessage message) => Bare(message with { LastIndex = message.PrevIndex });

        public Forgery Second(Func<EntryHeader, EntryHeader> change) =>
            this with { Entries = [Entries[0], change(Entries[1])] };

        public Forgery OfTerm(Term term) =>
            new(Message with { EntriesTerm = term }, [.. Entries.Select(entry => entry with { Term = term })]);

        public PeerFrame ToFrame()
        {
            PeerFrame frame = new PeerFrame().Begin(Entries is [] ? PeerFrameKind.Messages : PeerFrameKind.Entries);
            GroupMessageCodec.Write(frame, Id, Message, senderIsFull: false);
            foreach (EntryHeader header in Entries)
            {
                SharedBuffer buffer = SharedBuffer.Rent(EntryFrame.HeaderSize + 1);
                buffer.Span[EntryFrame.HeaderSize] = 0;
                int length = EntryFrame.Seal(buffer, 0, 1, header).Length;
                byte[] bytes = buffer.Span[..length].ToArray();
                buffer.Release();
                bytes[^1] = FlipsBit ? (byte)1 : (byte)0;
                frame.AddPayload(bytes);
            }

            return frame.Seal();
        }
    }
}
