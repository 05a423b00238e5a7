using Broker.Protocol.Records;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>
/// Carries <see cref="ProducerRecord.PartitionsByGroup"/> through the outbox table, which has no column for it. If it
/// is set, the group's header follows the record's id. Otherwise the header precedes the id.
/// </summary>
internal static class OrderedGroups
{
    public static bool IsGroup(KeyValuePair<string, byte[]?> header) =>
        header is { Key: QueueHeaders.GroupId, Value.Length: > 0 };

    public static bool FollowsId(IEnumerable<KeyValuePair<string, byte[]?>> headers) =>
        headers.SkipWhile(header => header.Key != RecordIds.Header).Any(IsGroup);
}
