using System.Security.Cryptography;
using System.Text;

namespace Broker.Protocol.Security;

/// <summary>The key derivations of RFC 5802 for one hash. As in Kafka, passwords are UTF-8 without SASLprep.</summary>
internal sealed class ScramMechanism
{
    public const int MinIterations = 4096;
    public const int MaxIterations = 16384;

    private readonly HashAlgorithmName _hash;

    private ScramMechanism(sbyte id, string name, HashAlgorithmName hash, int keyLength) =>
        (Id, Name, _hash, KeyLength) = (id, name, hash, keyLength);

    public static ScramMechanism Sha256 { get; } = new(1, "SCRAM-SHA-256", HashAlgorithmName.SHA256, 32);

    public static ScramMechanism Sha512 { get; } = new(2, "SCRAM-SHA-512", HashAlgorithmName.SHA512, 64);

    public static IReadOnlyList<ScramMechanism> All { get; } = [Sha256, Sha512];

    /// <summary>The mechanism's number in the credential APIs.</summary>
    public sbyte Id { get; }

    public string Name { get; }

    /// <summary>The length in bytes of keys, proofs and the salted password.</summary>
    public int KeyLength { get; }

    public static ScramMechanism? Find(int id) => All.FirstOrDefault(mechanism => mechanism.Id == id);

    public static ScramMechanism? Find(string name) => All.FirstOrDefault(mechanism => mechanism.Name == name);

    public static byte[] NewSalt() => RandomNumberGenerator.GetBytes(32);

    public static string NewNonce() => RandomNumberGenerator.GetHexString(48);

    public byte[] SaltPassword(string password, byte[] salt, int iterations) =>
        Rfc2898DeriveBytes.Pbkdf2(Encoding.UTF8.GetBytes(password), salt, iterations, _hash, KeyLength);

    public byte[] ClientKey(byte[] saltedPassword) => Sign(saltedPassword, "Client Key");

    public byte[] ServerKey(byte[] saltedPassword) => Sign(saltedPassword, "Server Key");

    public byte[] StoredKey(byte[] clientKey) => CryptographicOperations.HashData(_hash, clientKey);

    public byte[] Sign(byte[] key, string message) =>
        CryptographicOperations.HmacData(_hash, key, Encoding.UTF8.GetBytes(message));

    /// <summary>XORs with the client signature, which turns a client key into a proof and back.</summary>
    public byte[] Mask(byte[] keyOrProof, byte[] storedKey, string authMessage) =>
        [.. Sign(storedKey, authMessage).Zip(keyOrProof, (a, b) => (byte)(a ^ b))];

    public override string ToString() => Name;
}
