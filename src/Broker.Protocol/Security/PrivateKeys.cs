using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Broker.Protocol.Security;

/// <summary>Decodes RSA and ECDSA keys in PKCS#8, PKCS#1 and SEC 1 form, and pairs them with a certificate.</summary>
internal static class PrivateKeys
{
    private const string Encrypted = "ENCRYPTED PRIVATE KEY";
    private const string Rewrite = "rewrite it with 'openssl pkey -aes256 -in KEY -out NEW'";

    private static readonly Dictionary<string, string> UnsupportedAlgorithms = new()
    {
        ["1.3.101.112"] = "Ed25519",
        ["1.3.101.113"] = "Ed448",
        ["1.2.840.113549.1.1.10"] = "RSA-PSS",
        ["1.2.840.10040.4.1"] = "DSA",
    };

    private static ReadOnlySpan<byte> ScryptOid => [0x06, 0x09, 0x2B, 0x06, 0x01, 0x04, 0x01, 0xDA, 0x47, 0x04, 0x0B];

    /// <summary>The first certificate that the key belongs to, with that key.</summary>
    /// <exception cref="IOException">The key is unusable, or belongs to none of the certificates.</exception>
    public static X509Certificate2 Pair(X509Certificate2Collection certificates, PemBlock block, string? password)
    {
        if (block.Label == "OPENSSH PRIVATE KEY")
            throw new IOException("the key is in OpenSSH's format; convert it with 'ssh-keygen -p -m PKCS8 -f KEY'");

        bool isEncrypted = block.Label == Encrypted || block.Cipher.Length > 0;
        if (isEncrypted && password is null)
            throw new IOException("the private key is encrypted; set its password (ssl.key.password)");

        byte[] data = block.Cipher.Length > 0 ? Decrypt(block, password!) : block.Data;
        using AsymmetricAlgorithm? key = Import(data, password);
        foreach (X509Certificate2 certificate in certificates)
        {
            if (key is not null && WithKey(certificate, key) is { } leaf)
                return leaf;
        }

        ThrowIfUnsupported(certificates);
        throw new IOException(
            key is not null ? $"the private key does not belong to certificate '{Leaves(certificates)[0].Subject}'"
            : data.AsSpan().IndexOf(ScryptOid) >= 0 ? $"the key is encrypted with scrypt, not PBKDF2; {Rewrite}"
            : isEncrypted ? "the password of the private key is wrong"
            : "the private key is corrupt, needs a password, or is neither RSA nor ECDSA");
    }

    /// <exception cref="IOException">A certificate has a kind of key that TLS cannot use.</exception>
    public static void ThrowIfUnsupported(X509Certificate2Collection certificates)
    {
        foreach (X509Certificate2 leaf in Leaves(certificates))
        {
            string oid = leaf.GetKeyAlgorithm();
            if (oid is not ("1.2.840.113549.1.1.1" or "1.2.840.10045.2.1"))
            {
                string type = UnsupportedAlgorithms.GetValueOrDefault(oid, oid);
                throw new IOException($"certificate '{leaf.Subject}' has a key of type {type}, which .NET does not "
                    + "support for TLS; reissue it with an RSA or ECDSA key");
            }
        }
    }

    /// <summary>The certificates that issued none of the others, or all if there is no such certificate.</summary>
    private static X509Certificate2[] Leaves(X509Certificate2Collection all)
    {
        X509Certificate2[] leaves =
            [.. all.Where(each => !all.Any(other => !other.Equals(each) && other.Issuer == each.Subject))];
        return leaves.Length > 0 ? leaves : [.. all];
    }

    private static X509Certificate2? WithKey(X509Certificate2 certificate, AsymmetricAlgorithm key)
    {
        try
        {
            return key is RSA rsa ? certificate.CopyWithPrivateKey(rsa) : certificate.CopyWithPrivateKey((ECDsa)key);
        }
        catch (Exception e) when (e is ArgumentException or CryptographicException)
        {
            return null;
        }
    }

    // A DER file has no label, and an encrypted key hides its algorithm, so every form is tried.
    private static AsymmetricAlgorithm? Import(byte[] data, string? password) =>
        Import(RSA.Create(), key => key.ImportPkcs8PrivateKey(data, out _))
        ?? Import(ECDsa.Create(), key => key.ImportPkcs8PrivateKey(data, out _))
        ?? Import(RSA.Create(), key => key.ImportRSAPrivateKey(data, out _))
        ?? Import(ECDsa.Create(), key => key.ImportECPrivateKey(data, out _))
        ?? Import(RSA.Create(), key => key.ImportEncryptedPkcs8PrivateKey(password.AsSpan(), data, out _))
        ?? Import(ECDsa.Create(), key => key.ImportEncryptedPkcs8PrivateKey(password.AsSpan(), data, out _));

    private static AsymmetricAlgorithm? Import<T>(T key, Action<T> import)
        where T : AsymmetricAlgorithm
    {
        try
        {
            import(key);
            return key;
        }
        catch (CryptographicException)
        {
            key.Dispose();
            return null;
        }
    }

    /// <summary>OpenSSL's traditional encryption. A wrong password gives no key, or bytes that are not one.</summary>
    private static byte[] Decrypt(PemBlock block, string password)
    {
        string[] header = block.Cipher.Split(',');
        int length = header switch
        {
            ["AES-128-CBC", { Length: 32 }] => 16,
            ["AES-192-CBC", { Length: 32 }] or ["DES-EDE3-CBC", { Length: 16 }] => 24,
            ["AES-256-CBC", { Length: 32 }] => 32,
            _ => throw new IOException($"the key's cipher {header[0]} is not supported; {Rewrite}"),
        };
        byte[] iv = Convert.FromHexString(header[1]);
        byte[] seed = [.. Encoding.UTF8.GetBytes(password), .. iv[..8]];
        byte[] first = MD5.HashData(seed);
        byte[] derived = [.. first, .. MD5.HashData([.. first, .. seed])];
        using SymmetricAlgorithm cipher = iv.Length == 8 ? TripleDES.Create() : Aes.Create();
        try
        {
            cipher.Key = derived[..length];
            return cipher.DecryptCbc(block.Data, iv);
        }
        catch (CryptographicException)
        {
            return [];
        }
    }
}
