using Broker.Client.Telemetry;
using Broker.Protocol.Input;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Security;

/// <summary>
/// The file behind a client's <see cref="SaslOptions"/> and <see cref="TlsOptions"/>. Each login and TLS handshake
/// reads it by its path, which also sees a swapped symbolic link, and needs no watcher. Thread-safe.
/// </summary>
internal sealed class CredentialsFile
{
    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly string _servers;
    private readonly string? _passwordVariable;
    private readonly ClientOptions _initial;
    private readonly LastGood<Version> _version;
    private SaslOptions? _login;
    private SaslOptions? _accepted;

    private CredentialsFile(ClientProfile profile, byte[] content, string servers, ClientOptions options)
    {
        (_path, _servers, _passwordVariable) = (profile.Location, servers, profile.PasswordVariable);
        (_initial, _accepted) = (options, options.Sasl);
        _version = new(new(content, options, profile.PemDefect is not null));
    }

    /// <inheritdoc cref="ClientOptions.FromFile"/>
    /// <param name="defaultServers">Used if the file has no <c>bootstrap.servers</c>.</param>
    public static ClientOptions Open(string path, string? defaultServers = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(path);
        path = Path.GetFullPath(path);
        (byte[] content, bool isPipe) = Read(path);
        ClientProfile profile = new(path, ClientProfile.Parse(path, content));
        string? servers = profile.BootstrapServers ?? defaultServers;
        ClientOptions options = Complete(profile, servers) with { FileWarnings = profile.Warnings };
        options = isPipe ? options : Follow(profile, content, servers!, options);
        try
        {
            if (options.Tls is { } tls)
                TlsFiles.Load(tls, log: null);
            return options;
        }
        catch (IOException e)
        {
            throw new IOException($"{path}: {e.Message.TrimEnd('.')}. Check its ssl settings.", e);
        }
    }

    /// <summary>The options of a profile, which must have a whole login.</summary>
    public static ClientOptions Complete(ClientProfile profile, string? servers)
    {
        ClientOptions options = profile.OptionsFor(servers);
        try
        {
            options.Sasl?.Validate();
            return options;
        }
        catch (ArgumentException e)
        {
            string keys = options.Sasl is { Mechanism: not SaslMechanism.OAuthBearer, TokenEndpoint: null }
                ? "sasl.username and sasl.password"
                : "sasl.mechanism, and sasl.oauthbearer.token.endpoint.url, .client.id and .client.secret";
            string variable = profile.PasswordVariable is { } name ? $", or set {name}" : "";
            throw new FormatException($"{profile.Location}: {e.Message} Check {keys}{variable}.", e);
        }
    }

    /// <summary>Links the options that a profile gave to the profile's file.</summary>
    public static ClientOptions Follow(ClientProfile profile, byte[] content, string servers, ClientOptions options)
    {
        // The copies keep the initial values from the configuration binder, which changes options in place.
        CredentialsFile file = new(profile, content, servers, options);
        return options with
        {
            Sasl = options.Sasl is { } sasl ? sasl with { File = file } : null,
            Tls = options.Tls is { } tls ? tls with { File = file } : null,
        };
    }

    /// <exception cref="IOException">The file is missing, unreadable or too large; the message names it.</exception>
    public static (byte[] Content, bool IsPipe) Read(string path)
    {
        try
        {
            // Windows would otherwise refuse to replace the file while it is open.
            using FileStream file = new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            return (SmallFile.ReadBytes(file, path), !file.CanSeek);
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            throw new FileNotFoundException(
                $"{path} does not exist; check the path, or write the file with 'broker app add'", path, e);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new IOException(
                Directory.Exists(path)
                    ? $"{path} is a directory; name the credentials file in it"
                    : $"{path} is not readable for the user '{Environment.UserName}'; change its owner or mode",
                e);
        }
    }

    /// <summary>The options with the file's current login, except for the values that the program replaced.</summary>
    public SaslOptions Refresh(SaslOptions own, ILogger? log)
    {
        lock (_lock)
        {
            (SaslOptions initial, SaslOptions now) = (_initial.Sasl!, _version.Get(Reload, log).Options.Sasl!);
            SaslOptions login = own with
            {
                Mechanism = Pick(own.Mechanism, initial.Mechanism, now.Mechanism),
                Username = Pick(own.Username, initial.Username, now.Username),
                Password = Pick(own.Password, initial.Password, now.Password),
                TokenEndpoint = Pick(own.TokenEndpoint, initial.TokenEndpoint, now.TokenEndpoint),
                TokenProvider = Pick(own.TokenProvider, initial.TokenProvider, now.TokenProvider),
                Scope = Pick(own.Scope, initial.Scope, now.Scope),
                Audience = Pick(own.Audience, initial.Audience, now.Audience),
                Extensions = Pick(own.Extensions, initial.Extensions, now.Extensions),
            };

            // Access tokens are cached per instance.
            return login == _login ? _login : _login = login;
        }
    }

    /// <summary>The options with the file's current certificates, except for those that the program replaced.</summary>
    public TlsOptions Refresh(TlsOptions own, ILogger? log)
    {
        lock (_lock)
        {
            (TlsOptions initial, TlsOptions now) = (_initial.Tls!, _version.Get(Reload, log).Options.Tls!);
            TlsOptions trust = own.CaFile == initial.CaFile ? now : own with { Authorities = null };
            TlsOptions identity = own.CertificateFile == initial.CertificateFile ? now : own with { Identity = null };
            return own with
            {
                CaFile = trust.CaFile,
                Authorities = trust.Authorities,
                CertificateFile = identity.CertificateFile,
                Identity = identity.Identity,
                CaPassword = Pick(own.CaPassword, initial.CaPassword, trust.CaPassword),
                KeyFile = Pick(own.KeyFile, initial.KeyFile, identity.KeyFile),
                KeyPassword = Pick(own.KeyPassword, initial.KeyPassword, identity.KeyPassword),
                VerifyHostName = Pick(own.VerifyHostName, initial.VerifyHostName, now.VerifyHostName),
            };
        }
    }

    public void RecordAccepted(SaslOptions login)
    {
        lock (_lock)
            _accepted = login;
    }

    /// <summary>
    /// The login to try after a broker refused one; null if there is none. The file may have changed meanwhile. Or its
    /// password was cut off by a write in progress, which only the broker can detect.
    /// </summary>
    public SaslOptions? AlternativeTo(SaslOptions refused, SaslOptions own, ILogger log)
    {
        lock (_lock)
        {
            if (Refresh(own, log) is var now && now != refused)
                return now;
            bool followsFile = own.Password == _initial.Sasl!.Password;
            if (!followsFile || _accepted!.Username != refused.Username || _accepted.Password == refused.Password)
                return null;

            log.PasswordRefused(_path);
            return refused with { Password = _accepted.Password };
        }
    }

    private static T Pick<T>(T own, T initial, T now) => EqualityComparer<T>.Default.Equals(own, initial) ? now : own;

    /// <summary>The first setting that an intact file of this client must have, but does not; null if none.</summary>
    private static string? Lost(ClientOptions before, ClientOptions now) => (before.Tls, now.Tls) switch
    {
        _ when before.Sasl is null != now.Sasl is null || before.Tls is null != now.Tls is null => "security.protocol",
        ({ CaFile: not null } or { Authorities: not null }, { CaFile: null, Authorities: null }) => "CA",
        ({ CertificateFile: not null } or { Identity: not null }, { CertificateFile: null, Identity: null }) =>
            "client certificate",
        _ => null,
    };

    private Version Reload(Version? last)
    {
        byte[] content = Read(_path).Content;
        if (content.AsSpan().SequenceEqual(last!.Content))
            return last;

        ClientProfile profile = new(_path, ClientProfile.Parse(_path, content))
        {
            PasswordVariable = _passwordVariable,
        };
        ClientOptions options = Complete(profile, _servers);
        if (Lost(last.Options, options) is { } lost)
            throw new FormatException($"{_path} no longer has its {lost}; if that is intended, restart the client");

        string? defect = profile.PemDefect;
        return defect is null || last.HasPemDefect
            ? new(content, options, defect is not null)
            : throw new FormatException($"{_path}: {defect}");
    }

    private sealed record Version(byte[] Content, ClientOptions Options, bool HasPemDefect);
}
