using Broker.Protocol.Input;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;

namespace Broker.Server.Security;

internal static class BootstrapUser
{
    /// <summary>All passwords in the settings, by user.</summary>
    public static Dictionary<string, string> ReadWithJaasUsers(SecurityOptions options)
    {
        Dictionary<string, string> all = options.JaasUsers?.ToDictionary() ?? [];
        if (Read(options) is var (user, password))
            all[user] = password;
        return all;
    }

    /// <summary>The configured first user, if there is one.</summary>
    /// <exception cref="ConfigurationException">The password file is unreadable or empty.</exception>
    public static (string User, string Password)? Read(SecurityOptions options)
    {
        if (options.BootstrapUser is not { } user)
            return null;

        try
        {
            string password = options.BootstrapPassword
                ?? SmallFile.ReadText(options.BootstrapPasswordFile!).TrimEnd('\r', '\n');
            return password.Length > 0 ? (user, password) : throw new IOException("The file is empty.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ConfigurationException([$"{SecuritySettings.BootstrapPasswordFile.Key}: {e.Message}"]);
        }
    }
}
