using Broker.Model;
using Broker.Protocol;
using Broker.Server.Groups.Log;
using Broker.Server.Security;

namespace Broker.Server.Services;

/// <summary>
/// Audits the offsets that a client commits without being a member of the group. Kafka's tools reset a group with the
/// same request that a standalone consumer sends every few seconds. So unless a request is known to be a reset, only a
/// connection's first commit for a partition and moves backwards are logged. Thread-safe.
/// </summary>
internal sealed class OffsetAudit(AuditLog audit)
{
    /// <summary>The default client id of Java's admin client.</summary>
    private const string AdminClientId = "adminclient-";

    /// <summary>Keeps a line within the audit log's limit for a value.</summary>
    private const int PartitionsPerLine = 24;

    /// <summary>Of each of the two generations. A forgotten position is logged again.</summary>
    private const int Capacity = 32_768;

    private readonly Lock _gate = new();
    private Dictionary<Position, long> _recent = [];
    private Dictionary<Position, long> _older = [];

    /// <param name="result">The coordinator's result for all of the records.</param>
    public void Committed(CallContext call, string group, List<OffsetRecord> records, ErrorCode result, bool isReset)
    {
        // The coordinator reports an unknown outcome in this way.
        if (result == ErrorCode.CoordinatorNotAvailable)
            result = ErrorCode.RequestTimedOut;
        if (result is not (ErrorCode.None or ErrorCode.RequestTimedOut) || !audit.LogsChanges)
            return;

        isReset |= call.ClientId.StartsWith(AdminClientId, StringComparison.Ordinal);
        int hash = StringComparer.Ordinal.GetHashCode(group);
        IEnumerable<string> details =
            from each in records
            let offset = each.Offset!.Offset
            where isReset || !Continues(new(hash, each.Partition, call.Cancellation), offset)
            group $"{each.Partition.Partition}={offset}" by each.Partition.Topic into topic
            from line in topic.Chunk(PartitionsPerLine)
            select $"{topic.Key}: {string.Join(", ", line)}";
        foreach (string detail in details)
            audit.Changed(call, isReset ? "ResetOffsets" : "SetOffsets", Resource.Group(group), result, detail);
    }

    private bool Continues(Position position, long offset)
    {
        lock (_gate)
        {
            bool isKnown = _recent.TryGetValue(position, out long last) || _older.TryGetValue(position, out last);
            _recent[position] = offset;
            if (_recent.Count >= Capacity)
                (_older, _recent) = (_recent, []);
            return isKnown && offset >= last;
        }
    }

    /// <param name="Group">A hash, because a group id can be long.</param>
    private readonly record struct Position(int Group, TopicPartition Partition, CancellationToken Connection);
}
