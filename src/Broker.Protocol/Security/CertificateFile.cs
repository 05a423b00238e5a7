using System.Formats.Asn1;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Broker.Protocol.Input;

namespace Broker.Protocol.Security;

/// <summary>The certificates and keys in a PEM, DER, PKCS#7 or PKCS#12 file, recognized by its content.</summary>
internal sealed class CertificateFile
{
    private const string UnknownFormat = "it is not PEM, DER, PKCS#7 or PKCS#12";

    private static readonly Asn1Tag Explicit = new(TagClass.ContextSpecific, 0, isConstructed: true);

    /// <summary>The default limits are for untrusted input, and reject some files from keytool and Windows.</summary>
    private static readonly Pkcs12LoaderLimits Limits = new(Pkcs12LoaderLimits.DangerousNoLimits)
    {
        PreserveKeyName = false,
        PreserveStorageProvider = false,
        MacIterationLimit = 10_000_000,
        TotalKdfIterationLimit = 30_000_000,
    };

    /// <param name="withKeys">Whether to decrypt the keys of a PKCS#12 file.</param>
    /// <exception cref="IOException">The content is invalid.</exception>
    public CertificateFile(byte[] bytes, string? password, bool withKeys)
    {
        (bytes, string? text) = Unwrap(bytes);
        if (IsJavaKeystore(bytes))
        {
            throw new IOException("it is a JKS or JCEKS store; convert it to PKCS#12 with 'keytool -importkeystore "
                + "-srckeystore FILE -destkeystore NEW.p12 -deststoretype PKCS12'");
        }

        string? defect = null;
        if (text is null)
            AddBinary(bytes, password, withKeys);
        else if (PemBlock.ReadAll(text, out defect) is var blocks && (blocks.Count > 0 || defect is not null))
            blocks.ForEach(Add);
        else
            throw new IOException(bytes.Length == 0 ? "it is empty" : UnknownFormat);
        Defect = defect;
    }

    /// <summary>Describes the first PEM block that was skipped; null if none was.</summary>
    public string? Defect { get; }

    /// <summary>In the file's order. One from a PKCS#12 file may have its private key.</summary>
    public X509Certificate2Collection Certificates { get; } = [];

    public List<PemBlock> Keys { get; } = [];

    /// <summary>The labels of the PEM blocks that are neither certificates nor private keys.</summary>
    public List<string> Others { get; } = [];

    /// <summary>Removes a Base64 encoding of the whole file, as in a Kubernetes secret.</summary>
    /// <returns>The content, and its text unless it has a binary format.</returns>
    /// <exception cref="IOException">The content is neither a binary format nor text.</exception>
    public static (byte[] Bytes, string? Text) Unwrap(byte[] bytes)
    {
        string? text = TextOf(bytes, "the file");
        return text is not null && PemBlock.FromBase64(text) is { Length: > 0 } inner
            ? (inner, TextOf(inner, "its Base64 content"))
            : (bytes, text);
    }

    private static string? TextOf(byte[] bytes, string name)
    {
        // The first byte of ASN.1 is also the digit 0, with which the text before a PEM block may start.
        bool isAsn1 = bytes is [0x30, ..] && (IsOneValue(bytes) || bytes.AsSpan().IndexOf("-----BEGIN "u8) < 0);
        try
        {
            return isAsn1 || IsJavaKeystore(bytes) ? null : InputText.Decode(bytes, name);
        }
        catch (InputException e)
        {
            throw new IOException($"{UnknownFormat}, or {e.Message}", e);
        }
    }

    private static bool IsJavaKeystore(byte[] bytes) =>
        bytes is [0xFE, 0xED, 0xFE, 0xED, ..] or [0xCE, 0xCE, 0xCE, 0xCE, ..];

    private static bool IsOneValue(byte[] bytes) =>
        AsnDecoder.TryReadEncodedValue(bytes, AsnEncodingRules.BER, out _, out _, out _, out int length)
        && length == bytes.Length;

    private static X509Certificate2Collection LoadPkcs12(byte[] bytes, string? password, bool withKeys) =>
        X509CertificateLoader.LoadPkcs12Collection(
            bytes, password, loaderLimits: new Pkcs12LoaderLimits(Limits) { IgnorePrivateKeys = !withKeys });

    private void Add(PemBlock block)
    {
        var reader = new AsnReader(block.Data, AsnEncodingRules.BER);
        if (block.Label is "CERTIFICATE" or "X509 CERTIFICATE" or "TRUSTED CERTIFICATE" or "PKCS7" or "CMS")
            AddCertificates(reader.ReadEncodedValue()); // OpenSSL's trust settings may follow.
        else if (block.Label.EndsWith("PRIVATE KEY", StringComparison.Ordinal))
            Keys.Add(block);
        else
            Others.Add(block.Label);
    }

    private void AddBinary(byte[] bytes, string? password, bool withKeys)
    {
        var file = new AsnReader(bytes, AsnEncodingRules.BER);
        AsnReader fields = file.Clone().ReadSequence();
        ReadOnlyMemory<byte> first = fields.ReadEncodedValue();
        if (first.Span is [0x02, 0x01, 0x03])
            AddPkcs12(bytes, password, withKeys);
        else if (first.Span[0] == 0x02)
            Keys.Add(new PemBlock("PRIVATE KEY", bytes));
        else if (fields.PeekTag() == Asn1Tag.PrimitiveOctetString)
            Keys.Add(new PemBlock("ENCRYPTED PRIVATE KEY", bytes));
        else
        {
            while (file.HasData)
                AddCertificates(file.ReadEncodedValue());
        }
    }

    /// <summary>One certificate, or a PKCS#7 bundle, which Windows also labels as a certificate.</summary>
    private void AddCertificates(ReadOnlyMemory<byte> value)
    {
        AsnReader fields = new AsnReader(value, AsnEncodingRules.BER).ReadSequence();
        if (fields.PeekTag() != Asn1Tag.ObjectIdentifier)
        {
            Certificates.Add(X509CertificateLoader.LoadCertificate(value.Span));
            return;
        }

        fields.ReadObjectIdentifier();
        AsnReader signed = fields.ReadSequence(Explicit).ReadSequence();
        while (signed.PeekTag() != Explicit)
            signed.ReadEncodedValue();
        for (AsnReader bundle = signed.ReadSequence(Explicit); bundle.HasData;)
            Certificates.Add(X509CertificateLoader.LoadCertificate(bundle.ReadEncodedValue().Span));
    }

    private void AddPkcs12(byte[] bytes, string? password, bool withKeys)
    {
        try
        {
            Certificates.AddRange(LoadPkcs12(bytes, password, withKeys));
        }
        catch (CryptographicException) when (withKeys)
        {
            PrivateKeys.ThrowIfUnsupported(LoadPkcs12(bytes, password, withKeys: false));
            throw;
        }
    }
}
