using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Broker.Server.Security.Tls;

/// <summary>Certificate subjects as Java's <c>X500Principal.getName()</c> writes them, for principals.</summary>
internal static partial class SubjectName
{
    private static readonly Dictionary<string, string> Keywords = new()
    {
        ["2.5.4.3"] = "CN",
        ["2.5.4.6"] = "C",
        ["2.5.4.7"] = "L",
        ["2.5.4.8"] = "ST",
        ["2.5.4.9"] = "STREET",
        ["2.5.4.10"] = "O",
        ["2.5.4.11"] = "OU",
        ["0.9.2342.19200300.100.1.1"] = "UID",
        ["0.9.2342.19200300.100.1.25"] = "DC",
    };

    public static string Of(X500DistinguishedName name)
    {
        List<string> parts = [];
        for (AsnReader all = new AsnReader(name.RawData, AsnEncodingRules.BER).ReadSequence(); all.HasData;)
        {
            List<string> attributes = [];
            for (AsnReader part = all.ReadSetOf(); part.HasData;)
                attributes.Add(Format(part.ReadSequence()));
            parts.Insert(0, string.Join('+', attributes));
        }

        return string.Join(',', parts);
    }

    /// <summary>
    /// The subject as earlier releases wrote it, with text instead of hex for attributes that have no keyword, such as
    /// an e-mail address. ACLs and patterns in that form keep working.
    /// </summary>
    public static string Former(string subject) => HexAttribute().Replace(
        subject,
        match => TextOf(Convert.FromHexString(match.Groups["hex"].Value)) is { } text
            ? $"{match.Groups["type"].Value}={Escape(text)}"
            : match.Value);

    /// <summary>A <c>*</c> never spans a separator or an escape, so a value cannot imitate further parts.</summary>
    public static bool Matches(string subject, string pattern)
    {
        string expression = $@"\A{string.Join(@"[^,+\\]*", pattern.Split('*').Select(Regex.Escape))}\z";
        return Regex.IsMatch(subject, expression) || Regex.IsMatch(Former(subject), expression);
    }

    private static string Format(AsnReader attribute)
    {
        string type = attribute.ReadObjectIdentifier();
        ReadOnlySpan<byte> value = attribute.ReadEncodedValue().Span;
        return Keywords.TryGetValue(type, out string? keyword) && TextOf(value) is { } text
            ? $"{keyword}={Escape(text)}"
            : $"{keyword ?? type}=#{Convert.ToHexStringLower(value)}";
    }

    // Java 17 decodes all of these as UTF-8. That loses characters, and could give two users the same name.
    private static string? TextOf(ReadOnlySpan<byte> value)
    {
        if (!AsnDecoder.TryReadEncodedValue(value, AsnEncodingRules.BER, out _, out int start, out int length, out _))
            return null;

        ReadOnlySpan<byte> content = value.Slice(start, length);
        return (UniversalTagNumber)value[0] switch
        {
            UniversalTagNumber.BMPString => Encoding.BigEndianUnicode.GetString(content),
            UniversalTagNumber.UTF8String or UniversalTagNumber.PrintableString or UniversalTagNumber.T61String
                or UniversalTagNumber.IA5String or UniversalTagNumber.GeneralString =>
                (Utf8.IsValid(content) ? Encoding.UTF8 : Encoding.Latin1).GetString(content),
            _ => null,
        };
    }

    private static string Escape(string text) =>
        Special().Replace(text, @"\$0").Replace("\0", @"\00", StringComparison.Ordinal);

    [GeneratedRegex("""[,=+<>#;"\\]|(?<=\A[ \r]*)[ \r]|[ \r](?=[ \r]*\z)""")]
    private static partial Regex Special();

    [GeneratedRegex(@"(?<=\A|,)(?<type>[0-9]+(\.[0-9]+)+)=#(?<hex>([0-9a-f]{2})+)(?=,|\z)")]
    private static partial Regex HexAttribute();
}
