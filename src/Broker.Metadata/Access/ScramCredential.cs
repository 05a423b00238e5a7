using MessagePack;

namespace Broker.Metadata;

/// <summary>A user's salted keys for one SCRAM mechanism, in Base64. The password is never stored.</summary>
/// <param name="Iterations">In a change, 0 deletes the credential.</param>
[MessagePackObject]
internal sealed record ScramCredential(
    [property: Key(0)] string User,
    [property: Key(1)] int Mechanism,
    [property: Key(2)] int Iterations,
    [property: Key(3)] string Salt,
    [property: Key(4)] string StoredKey,
    [property: Key(5)] string ServerKey)
{
    /// <summary>A credential without keys: a deletion, or the key for a lookup.</summary>
    public static ScramCredential Absent(string user, int mechanism) => new(user, mechanism, 0, "", "", "");

    /// <summary>Omits the keys.</summary>
    public override string ToString() => $"{User} (mechanism {Mechanism})";
}
