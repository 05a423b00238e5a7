using Broker.Client;
using Broker.Client.Security;

namespace Broker.Workflows;

/// <summary>A profile that a command names, by its path or by its name in the user's configuration.</summary>
internal sealed class ConnectionProfile : ClientProfile
{
    /// <summary>Null for a pipe, which can be read only once.</summary>
    private readonly byte[]? _content;

    public ConnectionProfile(string path)
        : this(path, Path.Exists(path)
            ? CredentialsFile.Read(path)
            : throw new UsageException($"the connection profile {path} does not exist"))
    {
    }

    public ConnectionProfile(string path, Dictionary<string, string> values)
        : base(path, values) => PasswordVariable = "BROKER_PASSWORD";

    private ConnectionProfile(string path, (byte[] Content, bool IsPipe) file)
        : this(path, Parse(path, file.Content)) => _content = file.IsPipe ? null : file.Content;

    /// <summary>The file of the profile with this name.</summary>
    public static string PathOf(string name, string? home = null)
    {
        home ??= Environment.GetEnvironmentVariable("XDG_CONFIG_HOME") is { Length: > 0 } configured
            ? configured
            : Path.Combine(UserHome(), ".config");
        return Path.Combine(home, "broker", name + ".properties");
    }

    /// <summary>Opens a file, or a profile by name. A text with a dot is a name only if no such file exists.</summary>
    public static ConnectionProfile Open(string nameOrPath, string? home = null)
    {
        string named = PathOf(nameOrPath, home);
        if (Path.GetFileName(nameOrPath) != nameOrPath)
            return new(nameOrPath);
        if (Path.GetFileNameWithoutExtension(nameOrPath) == nameOrPath)
            return new(named);
        return File.Exists(nameOrPath) ? new(nameOrPath)
            : File.Exists(named) ? new(named)
            : throw new UsageException($"the connection profile {nameOrPath} does not exist, nor does {named}");
    }

    /// <summary>The options for servers without a profile.</summary>
    /// <param name="option">The option that would name one.</param>
    public static ClientOptions ConnectWithout(string servers, string option)
    {
        ClientOptions options = ClientOptions.For(ServerUrls.Addresses(servers));
        return ServerUrls.Protocol(servers) switch
        {
            null or "PLAINTEXT" => options,
            "SSL" => options with { Tls = new() },
            var sasl => throw new UsageException($"{sasl}:// needs credentials: pass {option} FILE"),
        };
    }

    /// <summary>The options for these servers. Their credentials follow the file while the command runs.</summary>
    public ClientOptions Connect(string servers, Action<string> warn)
    {
        try
        {
            return _content is null
                ? OptionsFor(servers)
                : CredentialsFile.Follow(this, _content, servers, CredentialsFile.Complete(this, servers));
        }
        catch (FormatException e)
        {
            throw new UsageException(e.Message.Split('\n'));
        }
        finally
        {
            Warnings.ForEach(warning => warn($"warning: {warning}"));
            Warnings.Clear();
        }
    }

    private static string UserHome() =>
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
}
