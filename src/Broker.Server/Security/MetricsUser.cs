using System.Security.Cryptography;
using System.Text;
using Broker.Protocol.Input;
using Broker.Server.Configuration;

namespace Broker.Server.Security;

/// <summary>
/// The login of a scraper. Only <c>/metrics</c> knows it, so it can do nothing else. Its password is in a file, so it
/// needs neither the metadata quorum nor a key derivation.
/// </summary>
internal static class MetricsUser
{
    public const string Name = "metrics";

    /// <summary>Null if the setting is unset.</summary>
    /// <exception cref="ConfigurationException">The file is unreadable or empty.</exception>
    public static string? ReadPassword(MetricsOptions options)
    {
        try
        {
            // Prometheus trims its copy in the same way.
            return options.PasswordFile is "" ? null
                : SmallFile.ReadText(options.PasswordFile).Trim() is [_, ..] password ? password
                : throw new IOException($"{options.PasswordFile} is empty.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException([$"{MonitoringSettings.PasswordFile.Key}: {e.Message}"]);
        }
    }

    /// <summary>Reads the file each time, so that a new password needs no restart.</summary>
    /// <exception cref="ConfigurationException">The file is unreadable or empty.</exception>
    public static bool Accepts(MetricsOptions options, string user, string password) =>
        user == Name && ReadPassword(options) is { } expected
        && CryptographicOperations.FixedTimeEquals(Hash(expected), Hash(password));

    private static byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
