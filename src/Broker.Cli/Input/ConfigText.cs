using System.Text;
using System.Text.Unicode;

namespace Broker.Cli.Input;

/// <summary>Reads a configuration file.</summary>
internal static class ConfigText
{
    // Java writes properties in Latin-1. A byte order mark overrides either encoding.
    public static string Read(string path)
    {
        byte[] bytes = File.ReadAllBytes(path);
        Encoding encoding = Utf8.IsValid(bytes) ? Encoding.UTF8 : Encoding.Latin1;
        using var reader = new StreamReader(new MemoryStream(bytes), encoding);
        return reader.ReadToEnd();
    }
}
