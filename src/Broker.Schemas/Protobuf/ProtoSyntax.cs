using System.Globalization;
using System.Text;
using System.Text.Unicode;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Broker.Schemas;

/// <summary>The spelling of names and literals, on which the parser and the printer must agree.</summary>
internal static class ProtoSyntax
{
    public const int MaxFieldNumber = (1 << 29) - 1;

    public static readonly Dictionary<string, FieldType> Scalars = Enumerable.Range(1, 18)
        .Select(number => (FieldType)number)
        .Where(type => type is not (FieldType.Group or FieldType.Message or FieldType.Enum))
        .ToDictionary(NameOf);

    public static string NameOf(FieldType type) => type.ToString().ToLowerInvariant();

    public static bool IsIdentifier(string name) => name.Length > 0 && !char.IsAsciiDigit(name[0]) &&
        name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_');

    public static string Join(string scope, string name) => scope.Length == 0 ? name : $"{scope}.{name}";

    public static string Parent(string name) => name[..Math.Max(0, name.LastIndexOf('.'))];

    public static string Simple(string name) => name[(name.LastIndexOf('.') + 1)..];

    public static string JsonName(string name) => CamelCase(name, upper: false);

    public static string MapEntryName(string field) => CamelCase(field, upper: true) + "Entry";

    /// <summary>A float literal that does not read as an integer.</summary>
    public static string Float(double value) =>
        double.IsNaN(value) ? "nan" : double.IsInfinity(value) ? (value < 0 ? "-inf" : "inf")
        : value.ToString("R", CultureInfo.InvariantCulture) is var text && text.AsSpan().ContainsAny('.', 'E')
            ? text.ToLowerInvariant()
            : text + ".0";

    public static string Quote(string text) => Quote(Encoding.UTF8.GetBytes(text));

    public static string Quote(ReadOnlySpan<byte> bytes) => $"\"{Escape(bytes, keepUnicode: Utf8.IsValid(bytes))}\"";

    public static string Escape(ReadOnlySpan<byte> bytes, bool keepUnicode)
    {
        var text = new StringBuilder();
        foreach (char letter in keepUnicode ? Encoding.UTF8.GetString(bytes) : Encoding.Latin1.GetString(bytes))
        {
            _ = letter switch
            {
                '"' or '\\' => text.Append('\\').Append(letter),
                '\n' => text.Append("\\n"),
                _ when letter < ' ' || letter == 0x7F || (letter > 0x7F && !keepUnicode) =>
                    text.Append('\\').Append(Convert.ToString(letter, 8).PadLeft(3, '0')),
                _ => text.Append(letter),
            };
        }

        return text.ToString();
    }

    private static string CamelCase(string name, bool upper)
    {
        var result = new StringBuilder(name.Length);
        foreach (char letter in name)
        {
            if (letter != '_')
            {
                result.Append(upper ? char.ToUpperInvariant(letter) : letter);
            }

            upper = letter == '_';
        }

        return result.ToString();
    }
}
