namespace Broker.Client.EntityFrameworkCore;

/// <summary>
/// Carries a job's ordered group through the outbox table. The producer prefers the group to the key only if
/// <c>WithGroupId</c> set the header, which it recognizes by the instance of its name. A row records that by position:
/// such a header follows the record's id, and a copied one precedes it.
/// </summary>
internal static class OrderedGroups
{
    private static readonly string OwnName =
        new ProducerRecord<int, int>("any", 0, 0).WithGroupId("any").Headers![0].Key;

    public static bool IsOwn(KeyValuePair<string, byte[]?> header) => ReferenceEquals(header.Key, OwnName);

    public static byte[]? Find(IEnumerable<KeyValuePair<string, byte[]?>> headers, bool ownOnly) => headers
        .LastOrDefault(each => each.Key == OwnName && each.Value?.Length > 0 && (!ownOnly || IsOwn(each))).Value;

    /// <summary>Restores the name's instance in a row's decoded headers.</summary>
    public static List<KeyValuePair<string, byte[]?>> Restore(List<KeyValuePair<string, byte[]?>> headers)
    {
        int next = headers.FindIndex(header => header.Key == RecordIds.Header) + 1;
        if (next < headers.Count && headers[next].Key == OwnName)
            headers[next] = new(OwnName, headers[next].Value);
        return headers;
    }
}
