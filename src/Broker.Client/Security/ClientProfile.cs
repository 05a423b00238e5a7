using System.Globalization;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.RegularExpressions;
using Broker.Protocol.Input;
using Broker.Protocol.Security;

namespace Broker.Client.Security;

/// <summary>
/// The content of a profile or credentials file: a Kafka client's properties, with Java's or librdkafka's keys. Errors
/// are <see cref="FormatException"/>s that name the file and never quote a value.
/// </summary>
internal partial class ClientProfile(string path, Dictionary<string, string> values)
{
    private static readonly string[] InlineCa = ["ssl.truststore.certificates", "ssl.ca.pem"];
    private static readonly string[] InlineChain = ["ssl.keystore.certificate.chain", "ssl.certificate.pem"];
    private static readonly string[] InlineKey = ["ssl.keystore.key", "ssl.key.pem"];

    private readonly HashSet<string> _known = ["ssl.keystore.type", "ssl.truststore.type"];

    public string Location => path;

    public string? CaFile => FilePath("ssl.truststore.location", "ssl.ca.location");

    public string? CertificateFile => FilePath("ssl.keystore.location", "ssl.certificate.location");

    /// <summary>The environment variable that has the password if the file does not; null for none.</summary>
    public string? PasswordVariable { get; set; }

    /// <summary>Where the password comes from, for messages.</summary>
    public string? PasswordSource => Get("sasl.password") is not null ? $"sasl.password in {path}"
        : Jaas("password") is not null ? $"sasl.jaas.config in {path}"
        : PasswordVariable;

    /// <summary>Describes an incomplete or corrupt block of inline PEM, which is skipped; null if none.</summary>
    public string? PemDefect => new[] { Get(InlineCa), Get(InlineChain) }.OfType<string>()
        .Select(text => new CertificateFile(Encoding.UTF8.GetBytes(text), null, withKeys: false).Defect)
        .FirstOrDefault(defect => defect is not null);

    /// <summary>The settings that <see cref="OptionsFor"/> ignored.</summary>
    public List<string> Warnings { get; } = [];

    public string? BootstrapServers => Get("bootstrap.servers");

    public string? RegistryUrls => Get("schema.registry.url");

    public static Dictionary<string, string> Parse(string path, byte[] content)
    {
        List<string> errors = [];
        Dictionary<string, string> parsed = PropertiesSyntax.Values(path, InputText.Decode(content, path), errors);
        return errors.Count == 0 ? parsed : throw new FormatException(errors[0]);
    }

    /// <summary>The options for these servers. As in Java, <c>security.protocol</c> overrides their scheme.</summary>
    public ClientOptions OptionsFor(string? servers)
    {
        if (BootstrapServers is null && !values.Keys.Any(key => DottedKey().IsMatch(key)))
            throw Error("no settings found; write lines such as bootstrap.servers=host:9092");

        (ClientOptions options, string? scheme) =
            ReadServers(servers ?? throw Error("bootstrap.servers is missing; add bootstrap.servers=host:9092"));
        string? protocol = Get("security.protocol")?.ToUpperInvariant();

        // PLAINTEXT:// is also written out of habit, so it must not switch off a file's other security settings.
        protocol ??= scheme is "PLAINTEXT" ? null : scheme;
        (TlsOptions tls, SaslOptions sasl) = (ReadTls(), ReadSasl());
        string[] security = [.. values.Keys.Where(key => SecurityKey().IsMatch(key))];
        foreach (string key in security.Except(_known))
            Warnings.Add($"{path}: {key} is not supported and is ignored");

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
        Dictionary<string, string> own = values.Where(e => e.Key.StartsWith(Prefix + "ssl.", StringComparison.Ordinal))
            .ToDictionary(entry => entry.Key[Prefix.Length..], entry => entry.Value);
        ClientProfile section = new(path, own);
        return own.Count == 0 ? null : section.WithInlinePem(section.ReadTls());
    }

    /// <summary>The first of these keys that has a value.</summary>
    public string? Get(params string[] keys)
    {
        _known.UnionWith(keys);
        return keys.Select(key => values.GetValueOrDefault(key)).FirstOrDefault(value => value is { Length: > 0 });
    }

    private (ClientOptions Options, string? Scheme) ReadServers(string servers)
    {
        ClientOptions options;
        try
        {
            options = ClientOptions.For(ServerUrls.Addresses(servers));
        }
        catch (FormatException) when (servers == BootstrapServers)
        {
            // If the line ends were lost, this value holds the password.
            throw Error("bootstrap.servers is invalid; write host:port,host:port on a line of its own, without quotes");
        }

        try
        {
            return (options, ServerUrls.Protocol(servers));
        }
        catch (FormatException e) when (servers == BootstrapServers)
        {
            throw Error(e.Message);
        }
    }

    private TimeSpan? Timeout(string key)
    {
        if (Get(key) is not { } text)
            return null;
        if (int.TryParse(text, CultureInfo.InvariantCulture, out int milliseconds) && milliseconds > 0)
            return TimeSpan.FromMilliseconds(milliseconds);
        Warnings.Add($"{path}: {key} is not a positive number and is ignored");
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
            VerifyHostName = values.GetValueOrDefault(HostNameCheck) is not ("" or "none"),
        };
    }

    /// <summary>Inline PEM replaces the corresponding file. Also rejects the stores that need converting.</summary>
    private TlsOptions WithInlinePem(TlsOptions tls)
    {
        string?[] stores = [tls.CaFile, tls.CertificateFile];
        if (stores.OfType<string>().Select(file => JavaKeystore.ConversionAdvice(file, Certificates.ReadBytes))
            .OfType<string>().ToArray() is { Length: > 0 } advice)
        {
            throw Error(string.Join('\n', advice));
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
            Authorities = authorities,
            Identity = identity,
        };

        string ReadPem(string? file, string[] keys) => file is not null
            ? SmallFile.ReadText(file)
            : throw Error($"a client certificate needs both its chain and its key; set {string.Join(" or ", keys)}");
    }

    private T Load<T>(string[] keys, Func<string, T> load)
    {
        try
        {
            return load(string.Join(" and ", keys.Where(values.ContainsKey)));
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
                ?? Jaas("password") ?? Jaas("clientSecret")
                ?? (PasswordVariable is null ? null : Environment.GetEnvironmentVariable(PasswordVariable)),
            Scope = Get(OAuth + "scope") ?? Jaas("scope"),
            Audience = Get(OAuth + "audience") ?? Jaas("audience"),
            Extensions = ReadExtensions(OAuth + "extensions"),
            TokenEndpoint = endpoint is { IsFile: false } ? endpoint : null,
            TokenProvider = endpoint is { IsFile: true }
                ? token => Task.Run(() => SmallFile.ReadText(endpoint.LocalPath).Trim(), token)
                : null,
        };
    }

    /// <summary>From Java's <c>extension_NAME</c> options, and from librdkafka's list of pairs.</summary>
    private Dictionary<string, string>? ReadExtensions(string key)
    {
        const string Prefix = "extension_";
        Dictionary<string, string> extensions = [];
        foreach ((string name, string value) in JaasOptions())
        {
            if (name.StartsWith(Prefix, StringComparison.Ordinal))
                extensions[name[Prefix.Length..]] = value;
        }

        foreach (string pair in UnescapedComma().Split(Get(key) ?? "").Where(each => each.Trim() != ""))
        {
            if (pair.Split('=', 2, StringSplitOptions.TrimEntries) is not [var name, var value])
                throw Error($"{key} must have the form NAME=VALUE,NAME=VALUE");
            extensions[name] = value.Replace(@"\,", ",", StringComparison.Ordinal);
        }

        return extensions.Count > 0 ? extensions : null;
    }

    private string? Jaas(string option) => JaasOptions().LastOrDefault(each => each.Name == option).Value;

    private IEnumerable<(string Name, string Value)> JaasOptions() =>
        from match in JaasOption().Matches(Get("sasl.jaas.config") ?? "")
        select (match.Groups["name"].Value, string.Concat(match.Groups["c"].Captures.Select(each => each.Value)));

    /// <summary>A relative path is looked up beside the profile, then in the working directory as in Kafka.</summary>
    private string? FilePath(params string[] keys)
    {
        string? file = Get(keys);
        string beside = Path.Combine(Path.GetDirectoryName(path) ?? "", file ?? "");
        return File.Exists(beside) ? beside : file;
    }

    private FormatException Error(string problem) => new($"{path}: {problem}");

    [GeneratedRegex("""\b(?<name>\w+)\s*=\s*(?:(?<q>["'])(?:\\(?<c>.)|(?<c>[^\\]))*?\k<q>|(?<c>[^\s;"']+))""")]
    private static partial Regex JaasOption();

    [GeneratedRegex(@"(?<!\\),")]
    private static partial Regex UnescapedComma();

    [GeneratedRegex(@"^(ssl|sasl|security)[._][\w.]+$", RegexOptions.IgnoreCase)]
    private static partial Regex SecurityKey();

    [GeneratedRegex(@"^\w+(\.\w+)+$")]
    private static partial Regex DottedKey();
}
