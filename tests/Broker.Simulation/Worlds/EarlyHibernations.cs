using Broker.Model;
using Broker.Raft;
using Broker.Replication;
using Broker.Simulation.Time;

namespace Broker.Simulation.Worlds;

/// <summary>
/// Counts the terms in which a follower accepts a sleep offer before a full idle period can have passed since the
/// election. It sees only the messages.
/// </summary>
internal sealed class EarlyHibernations(EventQueue queue, ReplicaHostOptions options)
{
    private readonly Dictionary<(PartitionId, Term), long> _electionStarts = [];
    private readonly HashSet<(PartitionId, Term)> _early = [];

    // The period's first tick may follow the election at once, and a delayed tick shortens the gap to the next one.
    private readonly long _shortestIdlePeriod = (options.Raft.SleepTicks - 2) * options.Tick.Ticks;

    public int Count => _early.Count;

    public void Sent(PartitionId group, in RaftMessage message)
    {
        if (message.Kind == MessageKind.Vote)
        {
            _electionStarts.TryAdd((group, message.Term), queue.Now);
        }
        else if (message is { Kind: MessageKind.HeartbeatReply, Sleep: true }
            && _electionStarts.TryGetValue((group, message.Term), out long start)
            && queue.Now - start < _shortestIdlePeriod)
        {
            _early.Add((group, message.Term));
        }
    }
}
