using System.Text;

namespace Broker.Server.Tests.Golden;

/// <summary>Reads wire bytes that brokers depend on. Add lines for a new call or field, and never change one.</summary>
internal static class GoldenFile
{
    /// <summary>A line has a key of some words, and a body: text, or hexadecimal bytes after 0x.</summary>
    public static ILookup<string, byte[]> Read(string name, int keyWords) =>
        File.ReadLines(Path.Combine(AppContext.BaseDirectory, "Golden", name))
            .Select(line => line.Split(' ', keyWords + 1))
            .ToLookup(
                words => string.Join(' ', words[..^1]),
                words => words[^1] is ['0', 'x', .. var hex]
                    ? Convert.FromHexString(hex)
                    : Encoding.UTF8.GetBytes(words[^1]));
}
