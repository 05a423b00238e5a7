namespace Broker.Client.Replies;

internal static class RecordHeaders
{
    /// <summary>The value of the last header of a name, or null.</summary>
    public static byte[]? Find(this IReadOnlyList<KeyValuePair<string, byte[]?>>? headers, string name) =>
        headers?.LastOrDefault(header => header.Key == name).Value;
}
