using Broker.Client;
using Broker.Client.Security;
using Broker.Protocol.Input;

namespace Broker.Workflows.Migration.Planning;

/// <summary>
/// A connection as settings of Kafka's Java client. A secret appears only as a reference to its source.
/// </summary>
internal sealed class MirrorLogin(string alias, ClientOptions options, ConnectionProfile? profile)
{
    private const string Jaas = "sasl.jaas.config";
    private const string OAuth = "sasl.oauthbearer.";
    private const string Package = "org.apache.kafka.common.security.";

    private readonly SortedDictionary<string, string?> _settings = new(StringComparer.Ordinal);

    public IEnumerable<string> ToLines(Findings findings)
    {
        _settings["bootstrap.servers"] = string.Join(',', options.BootstrapServers);
        _settings["security.protocol"] =
            (options.Sasl is null ? "" : "SASL_") + (options.Tls is null ? "PLAINTEXT" : "SSL");
        if (options.Tls is { } tls)
            AddTls(tls);
        if (options.Sasl is { } sasl)
            AddSasl(sasl, findings);
        return [.. _settings.Where(e => e.Value is not null).Select(e => $"{alias}.{e.Key} = {Escape(e.Value!)}")];
    }

    private static string Escape(string value) =>
        string.Concat(value.Select(c => c is '\\' or < ' ' or > '~' ? $"\\u{(int)c:X4}" : $"{c}"));

    private static string Quote(string? value) => $"\"{value?.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"";

    private static bool IsPem(string file) => SmallFile.ReadBytes(file).AsSpan().IndexOf("-----BEGIN"u8) >= 0;

    private static string? ContentOf(string? file) => file is null
        ? null
        : $"${{dir:{Path.GetDirectoryName(Path.GetFullPath(file))}:{Path.GetFileName(file)}}}";

    /// <summary>Refers to the first of these keys that the profile has.</summary>
    private string? Refer(params string[] keys) => Array.Find(keys, each => profile?.Get(each) is not null) is { } key
        ? $"${{file:{Path.GetFullPath(profile!.Location)}:{key}}}"
        : null;

    private void AddTls(TlsOptions tls)
    {
        _settings["ssl.endpoint.identification.algorithm"] = tls.VerifyHostName ? null : "";
        if (tls.CaFile is { } authorities)
            AddStore("ssl.truststore", authorities, Refer("ssl.truststore.password"));
        else if (Refer("ssl.truststore.certificates", "ssl.ca.pem") is { } inline)
            (_settings["ssl.truststore.type"], _settings["ssl.truststore.certificates"]) = ("PEM", inline);

        string? key = Refer("ssl.keystore.key", "ssl.key.pem") ?? ContentOf(tls.KeyFile);
        _settings["ssl.key.password"] = Refer("ssl.key.password", "ssl.keystore.password");
        if (key is not null)
        {
            (_settings["ssl.keystore.type"], _settings["ssl.keystore.key"]) = ("PEM", key);
            _settings["ssl.keystore.certificate.chain"] = Refer("ssl.keystore.certificate.chain", "ssl.certificate.pem")
                ?? ContentOf(profile?.CertificateFile);
        }
        else if (tls.CertificateFile is { } identity)
        {
            AddStore("ssl.keystore", identity, Refer("ssl.keystore.password", "ssl.key.password"));
        }
    }

    private void AddStore(string store, string file, string? password)
    {
        _settings[$"{store}.location"] = Path.GetFullPath(file);
        (_settings[$"{store}.type"], _settings[$"{store}.password"]) =
            IsPem(file) ? ("PEM", null) : ("PKCS12", password);
    }

    private void AddSasl(SaslOptions sasl, Findings findings)
    {
        (_settings["sasl.mechanism"], string module) = sasl.Mechanism switch
        {
            SaslMechanism.Plain => ("PLAIN", "plain.Plain"),
            SaslMechanism.ScramSha256 => ("SCRAM-SHA-256", "scram.Scram"),
            SaslMechanism.ScramSha512 => ("SCRAM-SHA-512", "scram.Scram"),
            _ => ("OAUTHBEARER", "oauthbearer.OAuthBearer"),
        };
        string? own = Refer("sasl.password", OAuth + "client.secret", OAuth + "client.credentials.client.secret");
        string secret = own ?? $"${{env:{profile?.PasswordVariable}}}";
        string login = $"username={Quote(sasl.Username)} password=\"{secret}\"";
        if (sasl.Mechanism == SaslMechanism.OAuthBearer)
        {
            login = (sasl.Username is null ? "" : $"clientId={Quote(sasl.Username)} clientSecret=\"{secret}\"")
                + (sasl.Scope is null ? "" : $" scope={Quote(sasl.Scope)}")
                + string.Concat(sasl.Extensions?.Select(each => $" extension_{each.Key}={Quote(each.Value)}") ?? []);
            _settings[OAuth + "token.endpoint.url"] = Refer(OAuth + "token.endpoint.url");
            _settings["sasl.login.callback.handler.class"] = $"{Package}{module}LoginCallbackHandler";
            findings.Notes.Add($"MirrorMaker needs the token endpoint of '{alias}' in "
                + "KAFKA_OPTS=-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=URL");
        }

        string? whole = own is null ? Refer(Jaas) : null;
        _settings[Jaas] = whole ?? $"{Package}{module}LoginModule required {login};";
        if (whole is null && sasl.Password.AsSpan().ContainsAny('"', '\\'))
            findings.Problems.Add($"{profile?.Location}: MirrorMaker cannot quote this password; write it in {Jaas}");
    }
}
