using System.Diagnostics.Metrics;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Configuration.Authentication;
using Broker.Server.Configuration.Live;
using Broker.Server.Controller;
using Broker.Server.Health;
using Broker.Server.Monitoring;
using Broker.Server.Security;
using Broker.Server.Security.Peers;
using Broker.Server.Security.Sasl;
using Broker.Server.Security.Tls;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Node;

/// <summary>Loads a broker's certificates and credentials, before any port is bound.</summary>
internal sealed partial class NodeSecurity
{
    /// <summary>Short, because logins must keep working without a metadata leader.</summary>
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromMilliseconds(200);

    private readonly List<TlsEndpoint> _endpoints = [];
    private readonly string[] _ports;
    private readonly Func<AgreedAccess.Values> _agreed;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <param name="cluster">Returns null until the broker has joined the metadata group.</param>
    /// <exception cref="ConfigurationException">A file is unreadable or invalid, or a port is insecure.</exception>
    public NodeSecurity(BrokerOptions options, BrokerEnvironment environment, Func<IClusterView> cluster)
    {
        if (InsecurePorts.Errors(options).Concat(LoginKinds.Errors(options)).ToArray() is [_, ..] errors)
            throw new ConfigurationException(errors);

        var access = new AgreedAccess(options);
        _agreed = () => access.At(cluster()?.Image ?? ClusterImage.Empty);
        SecurityOptions security = options.Security;
        (_time, _logger) = (environment.Time, environment.Loggers.CreateLogger("Broker.Security"));
        Audit = new AuditLog(environment.Loggers.CreateLogger(AuditLog.Category));
        TokenValidator? tokens = security.Tokens is { } oidc
            ? new(oidc, new SigningKeys(oidc, _time, _logger)) { Agreed = () => _agreed().Tokens }
            : null;
        var passwords = new Passwords(() => cluster().Image, BootstrapUser.ReadWithJaasUsers(security));
        Authenticator = new Authenticator(passwords, tokens)
        {
            ReservesPrefixes = () => _agreed().PrefixesPrincipals,
            CatchUpAsync = async () => await cluster().BarrierAsync(CatchUpTimeout, CancellationToken.None),
        };
        Sessions = new UserSessions(() => cluster().Image, passwords);
        PeerNetwork = TlsPeerNetwork.Over(environment.PeerNetwork, options, _time, environment.Loggers, Audit);
        if (PeerNetwork is TlsPeerNetwork peers)
            _endpoints.Add(peers.Endpoint);
        foreach ((string name, ListenerProtocol protocol) in security.Listeners)
        {
            string? host = options.Listeners.FirstOrDefault(each => each.Name == name)?.Advertised.Host;
            TlsEndpoint? tls = Open(name, host, protocol.Tls);
            Listeners[name] = new(name, protocol, tls, Authenticator, Sessions, Audit, _time);
        }

        Http = Open("http", null, security.Http);
        _ = MetricsUser.ReadPassword(options.Metrics);
        PeerKeys = security.ChallengesPeers ? new PeerKeys(security, _time, _logger) : null;
        _ports = [.. Listeners.Keys.Union(["peer", "http"])];
        if (options.SchemaRegistry.Bind is not null)
            _ports = [.. _ports.Union([SchemaRegistrySettings.Listener])];
        HttpSecurity = new HttpSecurity(security, Http, Authenticator, Audit, _time);
        if (_endpoints.Count > 0)
            PublishExpiry(environment.NewMeter("Broker.Security"), options.Id);
        if (string.Join(", ", InsecurePorts.Of(options).Select(port => port.Key)) is { Length: > 0 } insecure)
            LogInsecurePorts(insecure);
    }

    public AuditLog Audit { get; }

    public Authenticator Authenticator { get; }

    public UserSessions Sessions { get; }

    public Dictionary<string, ListenerSecurity> Listeners { get; } = [];

    public TlsEndpoint? Http { get; }

    public HttpSecurity HttpSecurity { get; }

    public IPeerNetwork PeerNetwork { get; }

    /// <summary>Null if peers are not challenged.</summary>
    public PeerKeys? PeerKeys { get; }

    /// <summary>Adds the health check and the metrics of one run of the broker.</summary>
    public void Observe(HealthConditions health, BrokerMeter meter)
    {
        health.AddOwn(
            "certificate_problem", Severity.Warning,
            () => _endpoints.Select(endpoint => endpoint.Store.Warning).OfType<string>().FirstOrDefault());
        AccessMetrics.Register(meter, Audit, _ports);
    }

    /// <summary>Why a broker that restarts with these certificates would be rejected on a port.</summary>
    public IEnumerable<string> ObjectionsToReplacing(NodeSecurity running) =>
        from endpoint in _endpoints
        let objection = endpoint.Store.ObjectionAtRestart(running._endpoints.Find(e => e.Name == endpoint.Name)?.Store)
        where objection is not null
        group endpoint.Name by objection into ports
        select $"TLS on '{string.Join("', '", ports)}': {ports.Key}. Replace the certificate files first";

    private TlsEndpoint? Open(string name, string? host, EndpointTlsOptions? options)
    {
        if (options is null)
            return null;

        var use = new CertificateUse(name, host, PeerStore: (PeerNetwork as TlsPeerNetwork)?.Endpoint.Store);
        _endpoints.Add(new TlsEndpoint(name, options, new CertificateStore(use, options, _time, _logger))
        {
            AgreedPrefix = () => _agreed().PrefixesPrincipals,
            AgreedRules = () => options.HasOwnRules ? null : _agreed().MappingRules,
        });
        return _endpoints[^1];
    }

    /// <summary>Of the listeners' certificates and their CAs; null without TLS.</summary>
    public DateTimeOffset? FirstExpiry => _endpoints.Min(each => (DateTimeOffset?)each.Store.Current.Expiry);

    /// <inheritdoc cref="CertificateStore.Problems"/>
    public IEnumerable<(string Kind, string Text)> CertificateProblems =>
        _endpoints.SelectMany(each => each.Store.Problems);

    private void PublishExpiry(Meter meter, BrokerId broker) => meter.CreateObservableGauge(
        "broker.tls.certificate.expiry",
        () => _endpoints.Select(endpoint => new Measurement<long>(
            (long)(endpoint.Store.Current.Expiry - _time.GetUtcNow()).TotalSeconds,
            new KeyValuePair<string, object?>("broker", broker.Value),
            new KeyValuePair<string, object?>("listener", endpoint.Name))),
        "s",
        "Time until the listener's certificate or one of its CAs expires.");

    [LoggerMessage(LogLevel.Information, "Insecure ports, which the configuration allows: {Ports}.")]
    private partial void LogInsecurePorts(string ports);
}
