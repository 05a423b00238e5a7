using System.Security.Cryptography;

namespace Broker.Replication;

// The exchange uses frame payloads, which a broker without security settings ignores in Hello and Welcome:
//   dialer    Hello      a nonce
//   listener  Challenge  a nonce
//   dialer    Proof      for each of its keys, an HMAC of the Hello and both nonces
//   listener  Welcome    if one matched, an HMAC with that key that also covers the Welcome
// The dialer proves first, so a caller without a key gets nothing to test guesses against. The Hello names the target
// broker, so a proof cannot be relayed to another one.

/// <summary>One side of the mutual challenge-response of one connection.</summary>
internal sealed class PeerChallenge
{
    public const int NonceBytes = 32;
    private const int MaxKeys = 3;
    private const int MacBytes = HMACSHA256.HashSizeInBytes;

    private readonly byte[][] _keys;
    private readonly byte[] _transcript;
    private byte[]? _sharedKey;

    /// <param name="hello">The header and payload of the Hello frame.</param>
    public PeerChallenge(IReadOnlyList<byte[]> keys, ReadOnlySpan<byte> hello, ReadOnlySpan<byte> listenerNonce)
    {
        _keys = [.. keys.Take(MaxKeys)];
        _transcript = [.. SHA256.HashData(hello), .. SHA256.HashData(listenerNonce)];
    }

    public byte[] ProveDialer() => [.. _keys.SelectMany(DialerMac)];

    public bool VerifyDialer(ReadOnlySpan<byte> proofs)
    {
        if (proofs.Length > MaxKeys * MacBytes)
            return false;

        foreach (byte[] key in _keys)
        {
            byte[] expected = DialerMac(key);
            for (int start = 0; start + MacBytes <= proofs.Length; start += MacBytes)
            {
                if (CryptographicOperations.FixedTimeEquals(expected, proofs.Slice(start, MacBytes)))
                    _sharedKey ??= key;
            }
        }

        return _sharedKey is not null;
    }

    /// <summary>Empty unless the dialer was verified.</summary>
    public byte[] ProveListener(ReadOnlySpan<byte> welcome) => _sharedKey is { } key ? ListenerMac(key, welcome) : [];

    public bool VerifyListener(ReadOnlyMemory<byte> welcome, ReadOnlyMemory<byte> proof) =>
        _keys.Any(key => CryptographicOperations.FixedTimeEquals(ListenerMac(key, welcome.Span), proof.Span));

    private byte[] DialerMac(byte[] key) => Mac(key, [.. "dialer"u8, .. _transcript]);

    private byte[] ListenerMac(byte[] key, ReadOnlySpan<byte> welcome) =>
        Mac(key, [.. "listener"u8, .. _transcript, .. welcome]);

    private static byte[] Mac(byte[] key, byte[] message) => HMACSHA256.HashData(key, message);
}
