using System.Buffers.Text;
using System.Text.RegularExpressions;

namespace Broker.Protocol.Security;

/// <summary>
/// One block of a PEM file. Unlike <c>PemEncoding</c>, this reads OpenSSL's encryption headers, and text that was
/// copied from JSON, YAML or a properties file.
/// </summary>
/// <param name="Cipher">The <c>DEK-Info</c> header of a traditionally encrypted key; otherwise empty.</param>
internal sealed partial record PemBlock(string Label, byte[] Data, string Cipher = "")
{
    private const string Begin = "-----BEGIN ";

    /// <summary>Empty if the text is not PEM.</summary>
    /// <param name="defect">Describes the first incomplete or corrupt block. Such blocks are skipped.</param>
    public static List<PemBlock> ReadAll(string text, out string? defect)
    {
        text = LineBreak().Replace(Comment().Replace(text, ""), "\n");
        List<PemBlock> blocks = [];
        defect = null;
        foreach (string part in text.Split(Begin).Skip(1))
        {
            Match block = Block().Match(part);
            string body = block.Groups["body"].Value;
            if (!block.Success || FromBase64(Header().Replace(body, "")) is not { } data)
            {
                defect ??= block.Success
                    ? $"PEM block {blocks.Count + 1} is corrupt: it is not valid Base64"
                    : $"PEM block {blocks.Count + 1} has no END line; the file may be truncated";
                continue;
            }

            blocks.Add(new PemBlock(
                block.Groups["label"].Value,
                data,
                Header().Matches(body).Select(header => header.Groups["cipher"].Value).LastOrDefault("")));
        }

        return blocks;
    }

    /// <summary>Null if the text, apart from white space, is not Base64.</summary>
    public static byte[]? FromBase64(string text)
    {
        string compact = string.Concat(text.Where(c => !char.IsWhiteSpace(c)));
        return Base64.IsValid(compact) ? Convert.FromBase64String(compact) : null;
    }

    /// <summary>Omits the data, which may be a key.</summary>
    public override string ToString() => Label;

    [GeneratedRegex(@"(?<=\A|[\r\n])[ \t]*#[^\r\n]*")]
    private static partial Regex Comment();

    [GeneratedRegex(@"\\[nr\r\n]")]
    private static partial Regex LineBreak();

    [GeneratedRegex(@"\A(?<label>[A-Z0-9 #]+)-----(?<body>.*?)-----END \k<label>-----", RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"Proc-Type:\s*\S+|DEK-Info:\s*(?<cipher>\S+)")]
    private static partial Regex Header();
}
