using System.Text;

namespace Broker.Cli.Commands.Records;

/// <summary>The value of <c>--key-separator</c>.</summary>
internal static class KeySeparator
{
    /// <summary>Expands <c>\t</c> and <c>\0</c>, which are hard to type in a shell.</summary>
    public static byte[] Parse(string? text) => Encoding.UTF8.GetBytes(
        (text ?? "").Replace(@"\t", "\t", StringComparison.Ordinal).Replace(@"\0", "\0", StringComparison.Ordinal));
}
