using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using Broker.Metadata;
using Broker.Model;

namespace Broker.Server.Security;

/// <summary>
/// The names of temporary queues and topics, which identify their creator (docs/design/access-control.md). A name ends
/// in 32 hex digits: the marker, 15 random ones, and 16 of a hash of everything before them and the user's name.
/// </summary>
internal static class TemporaryNames
{
    public const string Prefix = GeneratedTopics.TemporaryPrefix;

    /// <summary>Marks a name that has an owner. A stored name of release 1.1.0 is lower-case, and has none.</summary>
    private const char Marker = 'A';
    private const int RandomDigits = 15;
    private const int HashDigits = 16;

    private static readonly SearchValues<char> Digits = SearchValues.Create("0123456789abcdef");

    /// <summary>For a queue or topic that ends with a session on this broker.</summary>
    public static string Create(BrokerId broker, Guid random, Principal creator) => Name($"{broker}", random, creator);

    /// <summary>For a queue that belongs to no broker, and expires when it is unused.</summary>
    public static string ForReplies(Guid random, Principal creator) => Name("reply", random, creator);

    /// <summary>Whether the name is, or begins with, that of another user's temporary queue or topic.</summary>
    public static bool IsOfOther(string name, Principal user) => IndexOfHash(name) is { } hash
        && !name.AsSpan(hash, HashDigits).SequenceEqual(HashOf(name.AsSpan(0, hash), user));

    /// <summary>Whether the name has the prefix but no creator, and so is open to every application.</summary>
    public static bool LacksOwner(string name) =>
        name.StartsWith(Prefix, StringComparison.Ordinal) && IndexOfHash(name) is null;

    private static int? IndexOfHash(string name)
    {
        if (!name.StartsWith(Prefix, StringComparison.Ordinal))
            return null;

        int marker = name.IndexOf('.', Prefix.Length) + 1;
        int hash = marker + 1 + RandomDigits;
        return name.Length >= hash + HashDigits && name[marker] == Marker
            && !name.AsSpan(marker + 1, RandomDigits + HashDigits).ContainsAnyExcept(Digits) ? hash : null;
    }

    private static string Name(string owner, Guid random, Principal creator)
    {
        string stem = $"{Prefix}{owner}.{Marker}{random.ToString("N")[^RandomDigits..]}";
        return stem + HashOf(stem, creator);
    }

    private static string HashOf(ReadOnlySpan<char> stem, Principal user) => Convert.ToHexStringLower(
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Concat(stem, user.Name))), 0, HashDigits / 2);
}
