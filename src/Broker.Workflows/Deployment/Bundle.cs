using System.Security.Cryptography.X509Certificates;
using Broker.Protocol.Input;
using Broker.Protocol.Security;
using Broker.Server.Configuration;

namespace Broker.Workflows.Deployment;

/// <summary>A directory with the files of one host, as they belong in <c>/etc/broker</c>.</summary>
internal static class Bundle
{
    public const string Target = "/etc/broker";
    public const string Config = "broker.json";
    public const string Keystore = "broker.pem";
    public const string Authority = "ca.crt";
    public const string AuthorityKey = "ca.key";
    public const string Password = "admin.password";

    /// <summary>The directory beside the installed files that the broker may write. No bundle has it.</summary>
    public const string State = "state";

    /// <summary>The checks of <c>broker deploy install</c> depend on these values.</summary>
    private static readonly Dictionary<string, string> FixedSettings = new()
    {
        ["security.inter.broker.protocol"] = "SSL",
        ["http.ssl.enable"] = "true",
        ["ssl.keystore.location"] = $"{Target}/{Keystore}",
        ["ssl.truststore.location"] = $"{Target}/{Authority}",
    };

    /// <summary>The paths of a bundle's files by name, including those that the operator added.</summary>
    public static SortedDictionary<string, string> Files(string directory) => new(
        Directory.GetFiles(directory).Where(path => !Path.GetFileName(path).StartsWith('.'))
            .ToDictionary(path => Path.GetFileName(path), Path.GetFullPath),
        StringComparer.Ordinal);

    /// <summary>Where a broker with its configuration in this directory records its cluster, or null.</summary>
    public static string? ClusterFileIn(string? directory) =>
        directory is not null && Directory.Exists(Path.Combine(directory, State))
            ? Path.Combine(directory, State, "cluster.id")
            : null;

    /// <summary>Validates a configuration whose files are not installed yet.</summary>
    /// <param name="files">The paths to read in place of those in <see cref="Target"/>, by name.</param>
    /// <exception cref="ConfigurationException">It is invalid.</exception>
    public static BrokerOptions Load(string name, byte[] config, IReadOnlyDictionary<string, string> files)
    {
        var settings = SettingsJson.Parse(name, config);
        string[] errors =
        [
            .. from setting in FixedSettings
               where !setting.Value.Equals(settings[setting.Key], StringComparison.OrdinalIgnoreCase)
               select $"{name}: 'broker deploy' needs {setting.Key}={setting.Value}; or deploy by hand.",
        ];
        if (errors.Length > 0)
            throw new ConfigurationException(errors);

        string text = InputText.Decode(config, name);
        foreach ((string file, string path) in files)
        {
            // A path ends with its value, or with the colon of a config provider.
            text = text.Replace($"{Target}/{file}\"", Json.Quote(path)[1..], StringComparison.Ordinal)
                .Replace($"{Target}/{file}:", $"{Json.Quote(path)[1..^1]}:", StringComparison.Ordinal);
        }

        BrokerOptions options = BrokerOptionsLoader.Load(name, text, [], [], SmallFile.ReadBytes, out _);
        return options.HttpBind is null
            ? throw new ConfigurationException([$"{name}: set http.bind, at which the broker reports its readiness."])
            : !options.DataDirectory.StartsWith('/')
                ? throw new ConfigurationException([$"{name}: data.dir must be an absolute path."])
                : options;
    }

    public static X509Certificate2 CertificateOf(string keystore) =>
        Certificates.ParseCertificates(keystore, SmallFile.ReadText(keystore))[0];

    /// <summary>The host names and addresses for which a certificate is valid.</summary>
    public static string[] NamesOf(X509Certificate2 certificate) =>
    [
        .. certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(
            names => names.EnumerateDnsNames().Concat(names.EnumerateIPAddresses().Select(each => each.ToString()))),
    ];

    /// <summary>The certificates of a truststore, in the file's order.</summary>
    public static X509Certificate2[] AuthoritiesOf(string truststore) =>
        [.. Certificates.LoadTrust(truststore, null).CustomTrustStore];

    public static bool AreSame(X509Certificate2 left, X509Certificate2 right) => left.Thumbprint == right.Thumbprint;

    /// <summary>Whether two truststores have a CA in common. One has several while its CA is being changed.</summary>
    public static bool ShareAuthority(string left, string right) =>
        Thumbprints(left).Intersect(Thumbprints(right)).Any();

    /// <summary>Whether a truststore has every CA of another.</summary>
    public static bool TrustsAll(string truststore, string other) =>
        !Thumbprints(other).Except(Thumbprints(truststore)).Any();

    /// <summary>Kafka's clients in C accept an intermediate CA only together with its root.</summary>
    /// <exception cref="UsageException">The file's first CA does not lead to a root in the file.</exception>
    public static void RequireRoot(string truststore)
    {
        X509Certificate2[] all = AuthoritiesOf(truststore);
        if (Certificates.ChainOf(all[0], all)[^1] is var top && top.Subject != top.Issuer)
        {
            throw new UsageException($"{truststore} has only an intermediate CA. Append its root's certificate, and "
                + $"those between them: '{top.Issuer}' is missing.");
        }
    }

    private static IEnumerable<string> Thumbprints(string truststore) =>
        AuthoritiesOf(truststore).Select(each => each.Thumbprint);
}
