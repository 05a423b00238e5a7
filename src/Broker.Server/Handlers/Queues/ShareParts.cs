using Broker.Model;
using Broker.Protocol;
using Broker.Server.Queues.Services;
using Broker.Server.Queues.State;
using Broker.Server.Services;

namespace Broker.Server.Handlers.Queues;

/// <summary>Decodes the partitions of a ShareFetch or ShareAcknowledge request into a round, each one once.</summary>
internal sealed class ShareParts(ShareRound round, bool allowsRenew)
{
    /// <summary>Sorted, so that the partitions of a topic are adjacent in the response.</summary>
    public SortedDictionary<PartitionId, SharePart> ById { get; } = [];

    public SharePart Of(PartitionId id) =>
        ById.TryGetValue(id, out SharePart? part) ? part : ById[id] = round.Add(new TopicRef(null, id.Topic), id.Index);

    /// <summary>Makes the round acquire records in a partition.</summary>
    public SharePart Fetch(PartitionId id, bool movesLocks)
    {
        SharePart part = Of(id);
        (part.Fetches, part.Delivery.Acquisition.MovesLocks) = (true, movesLocks);
        part.Delivery.Acquisition.Kind = movesLocks ? LockKind.Receipt : LockKind.ShareSession;
        return part;
    }

    /// <param name="types">One for the whole range, or one per offset.</param>
    public void Acknowledge(
        SharePart part, long first, long last, List<sbyte> types, bool isUnread = false, string? error = null)
    {
        if (first > last || (types.Count != 1 && last - first != types.Count - 1) || types.Count == 0)
        {
            Refuse(part, "An acknowledgement batch needs ascending offsets, and one type or one per offset.");
            return;
        }

        for (int start = 0, end = 1; start < types.Count; start = end++)
        {
            while (end < types.Count && types[end] == types[start])
                end++;
            var type = (AcknowledgeType)types[start];
            if (type == AcknowledgeType.Renew && !allowsRenew)
                Refuse(part, "Renewing a lock needs version 2 and IsRenewAck.");
            if (type > AcknowledgeType.Renew)
                Refuse(part, "Acknowledgements need a known type, from 0 to 4.");
            long through = end == types.Count ? last : first + end - 1;
            part.Acknowledgements.Add(new(first + start, through, type) { IsUnread = isUnread, Error = error });
        }
    }

    private static void Refuse(SharePart part, string message) =>
        (part.AcknowledgeError, part.AcknowledgeMessage) = (ErrorCode.InvalidRequest, message);
}
