using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Consumer;
using Broker.Server.Groups.Consumer.Log;
using Broker.Server.Groups.Log;
using Broker.Server.Groups.Moving;
using Broker.Server.Groups.State;
using Xunit;

namespace Broker.Server.Tests.Groups.Consumer;

/// <summary>
/// A group, its log and its clients. What must hold whatever happens is what clients read: nothing in that knows how
/// the group decides.
/// </summary>
internal sealed class ConsumerWorld
{
    private static readonly ConsumerGroupOptions Options = new()
    {
        SessionTimeout = TimeSpan.FromSeconds(45),
        HeartbeatInterval = TimeSpan.FromSeconds(5),
        MaxSize = 5,
        Assignors = ["uniform", "range"],
        Migration = MigrationPolicy.Bidirectional,
    };

    private readonly Random _random;
    private readonly GroupTable _log = new();
    private int _partitions = 3;
    private bool _areTopicsNew = true;

    public ConsumerWorld(int seed)
    {
        _random = new Random(seed);
        Clients = [.. Enumerable.Range(0, 6).Select(i => new ConsumerClient($"c{i}", i < 2 ? $"i{i}" : null))];
        Topics = TestTopics.Of(("a", _partitions), ("b", 4));
    }

    public IReadOnlyList<ConsumerClient> Clients { get; }

    public KnownTopics Topics { get; private set; }

    public ConsumerGroup Group => _log.ConsumerOf("g") ?? new ConsumerGroup("g");

    /// <summary>One more partition.</summary>
    public void Grow()
    {
        Topics = TestTopics.Of(("a", ++_partitions), ("b", 4));
        _areTopicsNew = true;
    }

    /// <summary>Some clients ask at once; some answers are lost, and some rounds are never written.</summary>
    public void Beat(IReadOnlyList<ConsumerClient> clients, double faults) =>
        Decide([], [.. clients.Select(client => client.Beat())], clients, faults);

    public void Leave(ConsumerClient client, bool isBack) => Decide([], [client.Leave(isBack)], [], 0);

    /// <summary>Nobody has heard of it for too long; it may not know.</summary>
    public void Lose(string member)
    {
        if (Group.Members.ContainsKey(member))
            Decide([member], [], [], 0);
    }

    /// <summary>No partition is read by two that the group takes for members.</summary>
    public void Check()
    {
        var readers = new Dictionary<PartitionId, string>();
        foreach (ConsumerClient client in Clients.Where(IsMember))
        {
            foreach (PartitionId partition in client.Owned)
            {
                Assert.True(
                    readers.TryAdd(partition, client.Id), $"{client.Id} and {readers[partition]} read {partition}");
            }
        }

        Assert.True(Group.Members.Count <= Options.MaxSize);
        Assert.Equal(Group.Epoch, Group.TargetEpoch);
    }

    // One that did not hear of the last epoch is fenced with its next heartbeat, if it reads what is not its own.
    private bool IsMember(ConsumerClient client) =>
        Group.Members.GetValueOrDefault(client.Id)?.Current is { } holding
        && (client.Epoch == holding.Epoch
            || (client.Epoch == holding.PreviousEpoch && client.Owned.IsWithin(holding.Assigned)));

    private void Decide(
        IReadOnlyList<string> lost,
        IReadOnlyList<HeartbeatArgs> asks,
        IReadOnlyList<ConsumerClient> clients,
        double faults)
    {
        (ConsumerGroup after, IReadOnlyList<HeartbeatResult> answers) =
            Round.Decide(Group, lost, asks, Topics, _areTopicsNew, Options);
        bool isWritten = _random.NextDouble() >= faults;
        if (isWritten)
        {
            _areTopicsNew = false;
            foreach (ConsumerGroupRecord record in Changes.Between(Group, after).ToArray())
            {
                (byte[] key, byte[]? value) = GroupRecordCodec.Encode(record);
                _log.Apply(GroupRecordCodec.Decode(key, value is null ? default(ReadOnlyMemory<byte>?) : value)!);
            }

            Assert.Empty(Changes.Between(Group, after));
        }

        for (int i = 0; i < clients.Count; i++)
        {
            HeartbeatResult answer = isWritten
                ? answers[i]
                : HeartbeatResult.Refuse(ErrorCode.CoordinatorNotAvailable, clients[i].Id);
            clients[i].Hear(_random.NextDouble() < faults ? null : answer);
        }
    }
}
