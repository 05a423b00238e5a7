using System.Security.Authentication;
using static Broker.Server.Configuration.Authentication.SecuritySettings;

namespace Broker.Server.Configuration.Authentication;

/// <summary>Binds the security settings. A mistake is an error and never leaves a port open silently.</summary>
internal sealed class SecurityOptionsReader(SettingValues values, SettingErrors errors)
{
    private const string Peer = "peer";
    private const string Http = "http";
    private const StringSplitOptions Items = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;

    private bool ServesAmqp => values.Address(AmqpSettings.Bind) is not null;

    public SecurityOptions Read()
    {
        string[] names = [.. values.Listeners, Peer, Http, .. ServesAmqp ? new[] { AmqpSettings.Listener } : []];
        foreach (string key in values.Given.Keys)
        {
            if (MatchOverride(key) is var (name, _) && !names.Contains(name, StringComparer.OrdinalIgnoreCase))
                errors.Add(key, $"there is no listener '{name}'; allowed: {string.Join(", ", names)}.");
        }

        int passwords = new[] { BootstrapPassword, BootstrapPasswordFile }.Count(each => Text(each) is not null);
        if (passwords != (Text(BootstrapUser) is null ? 0 : 1))
        {
            errors.Add(BootstrapUser.Key, $"set it together with either {BootstrapPassword.Key} "
                + $"or {BootstrapPasswordFile.Key}.");
        }

        if (Text(PeerSecret) is not null && Text(PeerSecretFile) is not null)
            errors.Add(PeerSecret.Key, $"set either it or {PeerSecretFile.Key}, not both.");

        Dictionary<string, ListenerProtocol> listeners = ReadListeners();
        bool usesTokens = (Text(Issuer) ?? Text(KeysUrl)) is not null
            || listeners.Values.Any(listener => listener.Mechanisms.Contains("OAUTHBEARER"));
        return new SecurityOptions
        {
            Listeners = listeners,
            AllowsInsecure = values.Given.ContainsKey(AllowInsecure.Key) ? values.Get(AllowInsecure) : null,
            DeclaredPlaintext = values.DeclaredPlaintext,
            Peers = ReadPeers(),
            PeerSecrets = ParsePeerSecrets(Text(PeerSecret) ?? "") ?? [],
            PeerSecretFile = Text(PeerSecretFile),
            PeerSecretMigration = values.Get(PeerSecretMigration),
            Http = values.Get(Https) ? ReadTls(Http, OwnClientAuth(Http)) : null,
            ProbeBind = values.Address(ProbeBind),
            Tokens = usesTokens ? ReadTokens() : null,
            PrefixesPrincipals = values.Get(PrincipalPrefixes),
            JaasUsers = values.JaasUsers,
            BootstrapUser = Text(BootstrapUser),
            BootstrapPassword = Text(BootstrapPassword),
            BootstrapPasswordFile = Text(BootstrapPasswordFile),
        };
    }

    private Dictionary<string, ListenerProtocol> ReadListeners()
    {
        Dictionary<string, ListenerProtocol> listeners = [];
        if (ServesAmqp && values.Get(AmqpSettings.SecurityProtocol) is { } amqp and not "PLAINTEXT")
            listeners[AmqpSettings.Listener] = ReadListener(AmqpSettings.Listener, amqp);

        // Without any security setting, a listener that happens to be named "ssl" stays plaintext.
        if (!values.Given.Keys.Except([AllowInsecure.Key, PrincipalPrefixes.Key])
            .Any(key => MatchOverride(key) is not null || All.Any(each => each.Key == key)))
        {
            return listeners;
        }

        Dictionary<string, string> map = values.Get(ProtocolMap)!;
        bool mayHaveTypo = map.Keys.Except(values.Listeners, StringComparer.OrdinalIgnoreCase).Any();
        foreach (string name in values.Listeners)
        {
            string? protocol = map.GetValueOrDefault(name)
                ?? Array.Find(Protocols, each => each.Equals(name, StringComparison.OrdinalIgnoreCase));
            if (protocol is null && mayHaveTypo)
                errors.Add(ProtocolMap.Key, $"listener '{name}' is missing; add it, for example {name}:SASL_SSL.");
            if (protocol is not (null or "PLAINTEXT"))
                listeners[name] = ReadListener(name, protocol);
        }

        return listeners;
    }

    private ListenerProtocol ReadListener(string name, string protocol)
    {
        ClientAuth clientAuth = protocol == "SSL" ? Get(ClientCertificates, name) : OwnClientAuth(name);
        return new ListenerProtocol(
            protocol == "SASL_PLAINTEXT" ? null : ReadTls(name, clientAuth),
            protocol == "SSL" ? [] : Get(Mechanisms, name),
            Get(MaxSession, name),
            Get(HandshakeTimeout, name),
            Get(FailureDelay, name),
            Get(HandshakeBytes, name));
    }

    private PeerTlsOptions? ReadPeers()
    {
        (bool usesTls, bool isMigrating) = (values.Get(PeerProtocol) == "SSL", values.Get(PeerMigration));
        string[] subjects = values.Get(PeerSubjects)!.Split(';', Items);
        return usesTls || isMigrating
            ? new(ReadTls(Peer, ClientAuth.Required), usesTls, isMigrating, Text(HostNameCheck) is not null, subjects)
            : null;
    }

    private EndpointTlsOptions ReadTls(string name, ClientAuth clientAuth) => new()
    {
        Keystore = Require(Keystore, $"TLS on '{name}'. 'broker tls create' makes certificates", name),

        // The shared key file belongs to the shared certificate.
        KeyFile = OverrideOf(Keystore, name) is null || OverrideOf(KeyFile, name) is not null
            ? Text(KeyFile, name)
            : null,
        KeyPassword = OverrideOf(KeyPassword, name) is not null && OverrideOf(KeystorePassword, name) is null
            ? Text(KeyPassword, name)
            : Text(KeystorePassword, name) ?? Text(KeyPassword, name),
        Truststore = clientAuth == ClientAuth.None ? null : Require(Truststore, $"mutual TLS on '{name}'", name),
        Issuers = Text(Truststore, name),
        TruststorePassword = Text(TruststorePassword, name),
        ClientAuth = clientAuth,
        Protocols = ReadTlsVersions(name),
        CipherSuites = Get(Ciphers, name),
        Rules = Get(MappingRules, name),
        HasOwnRules = OverrideOf(MappingRules, name) is not null,
        PrefixesUser = values.Get(PrincipalPrefixes),
    };

    private SslProtocols ReadTlsVersions(string name)
    {
        SslProtocols enabled = Get(TlsVersions, name).Aggregate(
            SslProtocols.None, (all, each) => all | (each == "TLSv1.2" ? SslProtocols.Tls12 : SslProtocols.Tls13));
        SslProtocols usable = CipherSuites.Restrict(enabled, Get(Ciphers, name));
        string key = OverrideOf(Ciphers, name) ?? Ciphers.Key;
        if (usable == SslProtocols.None)
            errors.Add(key, $"no suite belongs to a version in {TlsVersions.Key} on '{name}'; add one.");
        else if (OperatingSystem.IsWindows() && Get(Ciphers, name).Count > 0)
            errors.Add(key, "on Windows, the system's TLS policy selects the cipher suites; remove it.");
        return usable;
    }

    private TokenOptions ReadTokens()
    {
        string issuer = Require(Issuer, "OAUTHBEARER");
        return new TokenOptions(
            issuer,
            Require(Audience, "OAUTHBEARER").Split(',', Items),
            issuer.Length == 0 || IsWebUrl(issuer) ? Text(KeysUrl) : Require(KeysUrl, "an issuer that is not a URL"),
            values.Get(KeysRefresh),
            TimeSpan.FromSeconds(values.Get(ClockSkew)),
            Require(SubjectClaim, "OAUTHBEARER"),
            Text(RolesClaim))
        {
            ScopeClaim = Require(ScopeClaim, "OAUTHBEARER"),
            ScopeRoles = values.Get(ScopeRoles) ?? [],
            PrefixesUser = values.Get(PrincipalPrefixes),
        };
    }

    private ClientAuth OwnClientAuth(string name) =>
        OverrideOf(ClientCertificates, name) is null ? ClientAuth.None : Get(ClientCertificates, name);

    private string Require(Setting<string> setting, string purpose, string? listener = null)
    {
        if (Text(setting, listener) is null)
            errors.Add(setting.Key, $"not given, but required for {purpose}.");
        return Get(setting, listener);
    }

    private string? Text(Setting<string> setting, string? listener = null) =>
        Get(setting, listener) is { Length: > 0 } text ? text : null;

    private T Get<T>(Setting<T> setting, string? listener) =>
        (T)values.Get(OverrideOf(setting, listener) ?? setting.Key, setting)!;

    private string? OverrideOf(SettingDefinition setting, string? listener) => values.Given.Keys.FirstOrDefault(
        key => key.Equals($"{ListenerPrefix}{listener}.{setting.Key}", StringComparison.OrdinalIgnoreCase));
}
