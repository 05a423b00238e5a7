namespace Broker.Tiering.Stores;

/// <summary>
/// The keys and sizes that every store accepts. A key is segments of letters, digits and <c>._=-</c>, joined by
/// slashes. No segment starts with a dot. Keys must not differ only in case, and none may be the directory of another.
/// </summary>
internal static class ObjectKeys
{
    public const int MaxObjectBytes = 256 << 20;

    private const int MaxLength = 512;

    public static void Validate(string key)
    {
        if (!IsValid(key))
            throw new ArgumentException($"'{key}' is not a valid object key.", nameof(key));
    }

    public static void Validate(string key, long offset, int length)
    {
        Validate(key);
        ArgumentOutOfRangeException.ThrowIfNegative(offset);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(length);
    }

    /// <summary>A prefix is any beginning of a key.</summary>
    public static void ValidatePrefix(string prefix) => Validate(prefix + "x");

    /// <summary>False for the names of objects that something else put into the bucket.</summary>
    public static bool IsValid(string key) => key.Length <= MaxLength && key.Split('/').All(IsSegment);

    private static bool IsSegment(string segment) => segment is [not '.', ..]
        && segment.All(each => char.IsAsciiLetterOrDigit(each) || each is '.' or '_' or '=' or '-');
}
