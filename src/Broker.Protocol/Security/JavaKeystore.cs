using Broker.Model;

namespace Broker.Protocol.Security;

/// <summary>Recognizes Java's own keystore formats, which neither brokers nor clients can read.</summary>
internal static class JavaKeystore
{
    /// <summary>
    /// The command that converts a JKS or JCEKS file. Null for any other content, or if the file cannot be read:
    /// newer Java versions write PKCS#12 whatever the file's name, and loading the file reports other problems.
    /// </summary>
    public static string? ConversionAdvice(string path, Func<string, byte[]> readFile)
    {
        try
        {
            string? type = readFile(path) switch
            {
                [0xFE, 0xED, 0xFE, 0xED, ..] => "JKS",
                [0xCE, 0xCE, 0xCE, 0xCE, ..] => "JCEKS",
                _ => null,
            };
            string target = Path.ChangeExtension(path, path.EndsWith(".p12", StringComparison.Ordinal) ? "pfx" : "p12");
            return type is null
                ? null
                : $"{path} is a {type} file. Convert it to PKCS#12, and use the new file: keytool -importkeystore "
                    + $"-srckeystore {Shell.Quote(path)} -srcstoretype {type} -destkeystore {Shell.Quote(target)} "
                    + "-deststoretype PKCS12";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }
}
