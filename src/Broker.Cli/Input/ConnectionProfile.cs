using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Broker.Client;
using Broker.Client.Security;
using Broker.Protocol.Security;
using Broker.Server.Configuration;

namespace Broker.Cli.Input;

/// <summary>A Kafka client's properties file, with Java's or librdkafka's keys. Errors never quote a value.</summary>
internal sealed partial class ConnectionProfile(string path, Dictionary<string, string>? values = null)
{
    private static readonly string[] InlineCa = ["ssl.truststore.certificates", "ssl.ca.pem"];
    private static readonly string[] InlineChain = ["ssl.keystore.certificate.chain", "ssl.certificate.pem"];
    private static readonly string[] InlineKey = ["ssl.keystore.key", "ssl.key.pem"];

    private readonly Dictionary<string, string> _values = values ?? (File.Exists(path)
        ? JavaProperties.Parse(path, ConfigText.Read(path))
        : throw new UsageException($"the connection profile {path} does not exist"));

    private readonly HashSet<string> _known = ["ssl.keystore.type", "ssl.truststore.type"];

    public string Location => path;

    public string? CaFile => FilePath("ssl.truststore.location", "ssl.ca.location");

    public string? CertificateFile => FilePath("ssl.keystore.location", "ssl.certificate.location");

    /// <summary>The environment variable that has the password if the file does not.</summary>
    public string PasswordVariable { get; set; } = "BROKER_PASSWORD";

    /// <summary>Where the password of <see cref="Connect"/> comes from, for messages.</summary>
    public string PasswordSource => Get("sasl.password") is not null ? $"sasl.password in {path}"
        : Jaas("password") is not null ? $"sasl.jaas.config in {path}"
        : PasswordVariable;

    public string? BootstrapServers => Get("bootstrap.servers");

    public string? RegistryUrls => Get("schema.registry.url");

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

    /// <summary>The options for these servers. As in Java, <c>security.protocol</c> overrides their scheme.</summary>
    public ClientOptions Connect(string servers)
    {
        ClientOptions options = ClientOptions.For(ServerUrls.Addresses(servers));
        string? protocol = Get("security.protocol")?.ToUpperInvariant();

        // PLAINTEXT:// is also written out of habit, so it must not switch off a file's other security settings.
        protocol ??= ServerUrls.Protocol(servers) is { } scheme and not "PLAINTEXT" ? scheme : null;
        (TlsOptions tls, SaslOptions sasl) = (ReadTls(), ReadSasl());
        string[] security = [.. _values.Keys.Where(key => SecurityKey().IsMatch(key))];
        if (BootstrapServers is null && !_values.Keys.Any(key => DottedKey().IsMatch(key)))
            throw Error("no settings found; write lines such as bootstrap.servers=host:9092");
        foreach (string key in security.Except(_known))
            Console.Error.WriteLine($"warning: {path}: {key} is not supported and is ignored");

        options = options with
        {
            ClientId = Get("client.id") ?? options.ClientId,
            ConnectTimeout = Timeout("socket.connection.setup.timeout.ms") ?? options.ConnectTimeout,
        };
        return (protocol ?? (security.Length == 0 ? "PLAINTEXT" : "")) switch
        {
            "PLAINTEXT" => options,
            "SSL" => options with { Tls = WithInlinePem(tls) },
            "SASL_PLAINTEXT" => options with { Sasl = sasl },
            "SASL_SSL" => options with { Tls = WithInlinePem(tls), Sasl = sasl },
            _ => throw Error("set security.protocol to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL"),
        };
    }

    /// <summary>The <c>schema.registry.ssl.*</c> settings; null if there are none.</summary>
    public TlsOptions? RegistryTls()
    {
        const string Prefix = "schema.registry.";
        Dictionary<string, string> own = _values.Where(e => e.Key.StartsWith(Prefix + "ssl.", StringComparison.Ordinal))
            .ToDictionary(entry => entry.Key[Prefix.Length..], entry => entry.Value);
        ConnectionProfile section = new(path, own);
        return own.Count == 0 ? null : section.WithInlinePem(section.ReadTls());
    }

    /// <summary>The first of these keys that has a value.</summary>
    public string? Get(params string[] keys)
    {
        _known.UnionWith(keys);
        return keys.Select(key => _values.GetValueOrDefault(key)).FirstOrDefault(value => value is { Length: > 0 });
    }

    private static string UserHome() =>
        Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);

    private TimeSpan? Timeout(string key)
    {
        if (Get(key) is not { } text)
            return null;
        if (int.TryParse(text, CultureInfo.InvariantCulture, out int milliseconds) && milliseconds > 0)
            return TimeSpan.FromMilliseconds(milliseconds);
        Console.Error.WriteLine($"warning: {path}: {key} is not a positive number and is ignored");
        return null;
    }

    private TlsOptions ReadTls()
    {
        const string HostNameCheck = "ssl.endpoint.identification.algorithm";
        _known.UnionWith([HostNameCheck, .. InlineCa, .. InlineChain, .. InlineKey]);
        return new TlsOptions
        {
            CaFile = CaFile,
            CaPassword = Get("ssl.truststore.password"),
            CertificateFile = CertificateFile,
            KeyFile = FilePath("ssl.keystore.key.location", "ssl.key.location"),
            KeyPassword = Get("ssl.keystore.password", "ssl.key.password"),
            VerifyHostName = _values.GetValueOrDefault(HostNameCheck) is not ("" or "none"),
        };
    }

    /// <summary>Inline PEM replaces the corresponding file. Also rejects the stores that need converting.</summary>
    private TlsOptions WithInlinePem(TlsOptions tls)
    {
        string?[] stores = [tls.CaFile, tls.CertificateFile];
        if (stores.OfType<string>().Select(file => JavaKeystore.ConversionAdvice(file, SmallFile.ReadBytes))
            .OfType<string>().ToArray() is { Length: > 0 } advice)
        {
            throw new UsageException([$"{path}: {advice[0]}", .. advice[1..]]);
        }

        X509Certificate2Collection? authorities = Get(InlineCa) is { } ca
            ? Load(InlineCa, source => Certificates.ParseCertificates(source, ca))
            : null;
        SslStreamCertificateContext? identity = null;
        if ((Get(InlineChain) ?? Get(InlineKey)) is not null)
        {
            string chain = Get(InlineChain) ?? ReadPem(tls.CertificateFile, InlineChain);
            string key = Get(InlineKey) ?? ReadPem(tls.KeyFile, InlineKey);
            identity = Load(
                [.. InlineChain, .. InlineKey],
                source => Certificates.ParseIdentity(source, chain, key, Get("ssl.key.password")));
        }

        return tls with
        {
            CaFile = authorities is null ? tls.CaFile : null,
            CertificateFile = identity is null ? tls.CertificateFile : null,
            Configure = settings =>
            {
                settings.ClientCertificateContext ??= identity;
                if (authorities is null)
                    return;
                settings.CertificateChainPolicy!.TrustMode = X509ChainTrustMode.CustomRootTrust;
                settings.CertificateChainPolicy.CustomTrustStore.AddRange(authorities);
            },
        };

        string ReadPem(string? file, string[] keys) => file is not null
            ? SmallFile.ReadText(file)
            : throw Error($"a client certificate needs both its chain and its key; set {string.Join(" or ", keys)}");
    }

    private T Load<T>(string[] keys, Func<string, T> load)
    {
        try
        {
            return load(string.Join(" and ", keys.Where(_values.ContainsKey)));
        }
        catch (IOException e)
        {
            throw Error($"{e.Message.TrimEnd('.')}. "
                + "In a value of several lines, end every line but the last with a backslash.");
        }
    }

    private SaslOptions ReadSasl()
    {
        const string OAuth = "sasl.oauthbearer.";
        _known.UnionWith([OAuth + "method", "sasl.login.callback.handler.class", "sasl.jaas.config"]);
        Uri? endpoint = null;
        if (Get(OAuth + "token.endpoint.url") is { } url && !Uri.TryCreate(url, UriKind.Absolute, out endpoint))
            throw Error($"{OAuth}token.endpoint.url is not a URL");

        return new SaslOptions
        {
            Mechanism = Get("sasl.mechanism", "sasl.mechanisms")?.ToUpperInvariant() switch
            {
                null or "SCRAM-SHA-256" => SaslMechanism.ScramSha256,
                "SCRAM-SHA-512" => SaslMechanism.ScramSha512,
                "PLAIN" => SaslMechanism.Plain,
                "OAUTHBEARER" => SaslMechanism.OAuthBearer,
                _ => throw Error("set sasl.mechanism to SCRAM-SHA-256, SCRAM-SHA-512, PLAIN or OAUTHBEARER"),
            },
            Username = Get("sasl.username", OAuth + "client.id", OAuth + "client.credentials.client.id")
                ?? Jaas("username") ?? Jaas("clientId"),
            Password = Get("sasl.password", OAuth + "client.secret", OAuth + "client.credentials.client.secret")
                ?? Jaas("password") ?? Jaas("clientSecret") ?? Environment.GetEnvironmentVariable(PasswordVariable),
            Scope = Get(OAuth + "scope") ?? Jaas("scope"),
            Audience = Get(OAuth + "audience") ?? Jaas("audience"),
            TokenEndpoint = endpoint is { IsFile: false } ? endpoint : null,
            TokenProvider = endpoint is { IsFile: true }
                ? token => Task.Run(() => SmallFile.ReadText(endpoint.LocalPath).Trim(), token)
                : null,
        };
    }

    private string? Jaas(string option) => JaasOption().Matches(Get("sasl.jaas.config") ?? "")
        .Where(match => match.Groups["name"].Value == option)
        .Select(match => string.Concat(match.Groups["c"].Captures.Select(capture => capture.Value)))
        .LastOrDefault();

    /// <summary>A relative path is looked up beside the profile, then in the working directory as in Kafka.</summary>
    private string? FilePath(params string[] keys)
    {
        string? file = Get(keys);
        string beside = Path.Combine(Path.GetDirectoryName(path) ?? "", file ?? "");
        return File.Exists(beside) ? beside : file;
    }

    private UsageException Error(string problem) => new($"{path}: {problem}");

    [GeneratedRegex("""\b(?<name>\w+)\s*=\s*(?:(?<q>["'])(?:\\(?<c>.)|(?<c>[^\\]))*?\k<q>|(?<c>[^\s;"']+))""")]
    private static partial Regex JaasOption();

    [GeneratedRegex(@"^(ssl|sasl|security)[._][\w.]+$", RegexOptions.IgnoreCase)]
    private static partial Regex SecurityKey();

    [GeneratedRegex(@"^\w+(\.\w+)+$")]
    private static partial Regex DottedKey();
}
