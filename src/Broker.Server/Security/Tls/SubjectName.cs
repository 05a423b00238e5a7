using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;

namespace Broker.Server.Security.Tls;

/// <summary>Certificate subjects in the form of RFC 2253, which Kafka uses for principals.</summary>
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

    public static string Of(X500DistinguishedName name) =>
        string.Join(',', name.EnumerateRelativeDistinguishedNames().Select(Format));

    /// <summary>A <c>*</c> never spans a separator or an escape, so a value cannot imitate further parts.</summary>
    public static bool Matches(string subject, string pattern) => Regex.IsMatch(
        subject, $@"\A{string.Join(@"[^,\\]*", pattern.Split('*').Select(Regex.Escape))}\z");

    private static string Format(X500RelativeDistinguishedName part)
    {
        if (part.HasMultipleElements || part.GetSingleElementValue() is not { } value)
            return "#" + Convert.ToHexStringLower(part.RawData.Span);

        string type = part.GetSingleElementType().Value!;
        return $"{Keywords.GetValueOrDefault(type, type)}={Special().Replace(value, @"\$0")}";
    }

    [GeneratedRegex("""[,=+<>#;"\\]|\A | \z""")]
    private static partial Regex Special();
}
