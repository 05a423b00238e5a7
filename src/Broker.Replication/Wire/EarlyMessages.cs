using Broker.Model;
using Broker.Raft;

namespace Broker.Replication;

/// <summary>
/// Buffers vote requests for groups that have not started here yet, because a new topic's first leader campaigns before
/// all replicas exist. The size is bounded, and the oldest request is dropped first. One caller at a time.
/// </summary>
internal sealed class EarlyMessages
{
    private const int Kept = 4096;

    private readonly SortedDictionary<PartitionId, GroupMessage> _byGroup = [];
    private readonly Queue<PartitionId> _order = new();

    public void Keep(in GroupMessage message)
    {
        if (message.Message.Kind is not (MessageKind.PreVote or MessageKind.Vote))
            return;

        if (!_byGroup.ContainsKey(message.Group))
            _order.Enqueue(message.Group);
        _byGroup[message.Group] = message;
        while (_order.Count > Kept)
            _byGroup.Remove(_order.Dequeue());
    }

    public GroupMessage? Take(PartitionId group) =>
        _byGroup.Remove(group, out GroupMessage message) ? message : null;
}
