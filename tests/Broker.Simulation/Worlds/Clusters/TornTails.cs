using Broker.Model;
using Broker.Raft;

namespace Broker.Simulation.Worlds.Clusters;

/// <summary>
/// Tracks the segments that the simulated disks have torn. Only such a tear excuses a partition for waiting for a lost
/// broker (docs/design/durability.md). What brokers send can end the excuse, but never create one.
/// </summary>
internal sealed class TornTails(Func<long> now)
{
    /// <summary>Time for a repair to become durable. It exceeds the longest pause of a process or disk.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(4);

    private readonly Dictionary<(BrokerId Broker, string Directory), Tear> _tears = [];
    private readonly Dictionary<PartitionId, long> _ledAt = [];

    public void Torn(BrokerId broker, string path)
    {
        if (path.EndsWith(".log", StringComparison.Ordinal))
            _tears[(broker, Path.GetDirectoryName(path)!)] = new Tear();
    }

    /// <param name="life">The number of the sender's process.</param>
    public void Sent(PartitionId id, in RaftMessage message, int life)
    {
        bool leads = message.Kind is MessageKind.Append or MessageKind.Heartbeat;
        bool follows = message is { Kind: MessageKind.AppendReply or MessageKind.HeartbeatReply, Rejected: false };
        if (follows)
            _ledAt[id] = now();
        if (_tears.Count == 0 || !_tears.TryGetValue(KeyOf(message.From, id), out Tear? tear))
            return;

        if (tear.RepairedIn != life && (leads || (follows && !message.Abstains)))
            (tear.RepairedIn, tear.RepairedAt) = (life, now());
        else if (tear.RepairedIn == life && now() - tear.RepairedAt > Settling.Ticks)
            _tears.Remove(KeyOf(message.From, id));
    }

    /// <summary>Whether this replica has an unrepaired tear, and there is no leader that could repair it.</summary>
    public bool Excuses(PartitionId id, BrokerId broker, int life) =>
        _tears.TryGetValue(KeyOf(broker, id), out Tear? tear) && tear.RepairedIn != life
        && !(_ledAt.TryGetValue(id, out long led) && now() - led < Settling.Ticks);

    private static (BrokerId, string) KeyOf(BrokerId broker, PartitionId id) => (broker, $"/data/topics/{id}");

    private sealed class Tear
    {
        public int? RepairedIn { get; set; }

        public long RepairedAt { get; set; }
    }
}
