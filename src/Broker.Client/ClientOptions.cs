using System.ComponentModel;
using Broker.Client.Connections;
using Broker.Client.Security;
using Broker.Client.Telemetry;
using Broker.Client.TestTime;
using Broker.Model;
using Microsoft.Extensions.Logging;

namespace Broker.Client;

/// <summary>The connection settings of a client. Immutable; validated when the client is created.</summary>
public sealed record ClientOptions
{
    internal const string DefaultClientId = "broker-dotnet";

    static ClientOptions() => AddressConverter.Register();

    /// <summary>
    /// The brokers for the initial connection, from which the client discovers the rest. At least one.
    /// </summary>
    public required IReadOnlyList<HostAndPort> BootstrapServers { get; init; }

    /// <summary>Has no effect. Programs for release 1.4 set it.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? Defaults { get; init; }

    /// <summary>
    /// The id of the only cluster that the client may use. By default, the client stays with the cluster that it
    /// reaches first, until that is gone and its successor responds at the bootstrap addresses, as after a restore.
    /// It never moves to an older state of its cluster, to a copy that runs beside it, or to a cluster with other data.
    /// </summary>
    public string? ClusterId { get; init; }

    /// <summary>
    /// The lineage from <c>broker site status</c>. The client then uses only that cluster and its successors, also for
    /// its first connection. Unlike <see cref="ClusterId"/>, it stays valid after a restore or a change of site.
    /// </summary>
    public string? Lineage { get; init; }

    /// <summary>Identifies the application in brokers' logs and quotas. Default <c>broker-dotnet</c>.</summary>
    /// <remarks>A host replaces the default with its application's name.</remarks>
    public string ClientId { get; init; } = DefaultClientId;

    /// <summary>Encrypts connections. Default: plaintext.</summary>
    public TlsOptions? Tls { get; init; }

    /// <summary>Authenticates connections. Default: no SASL.</summary>
    public SaslOptions? Sasl { get; init; }

    /// <summary>
    /// The timeout for each step of opening a connection: the TCP connection, the TLS handshake, getting an access
    /// token, and each ApiVersions or SASL request. Positive; default 5 s.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a request waits for its response before the connection is closed. Positive; default 30 s.
    /// </summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// How late a response may be before the client also contacts other brokers. A request that any broker can serve is
    /// sent to another one. Otherwise the client checks for a new leader, and resends the request there. Positive;
    /// default 250 ms.
    /// </summary>
    public TimeSpan SilenceLimit { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The backoff before the first retry. It doubles with each retry, up to <see cref="RetryBackoffMax"/>. Positive;
    /// default 10 ms.
    /// </summary>
    public TimeSpan RetryBackoff { get; init; } = TimeSpan.FromMilliseconds(10);

    /// <summary>The maximum backoff between retries. At least <see cref="RetryBackoff"/>; default 250 ms.</summary>
    public TimeSpan RetryBackoffMax { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// How long lookups, commits and admin calls are retried before they fail with the last error. Default 60 s.
    /// </summary>
    public TimeSpan OperationTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>
    /// Whether admin calls and offset lookups wait for up to <see cref="OperationTimeout"/> while no broker is
    /// reachable, once the client has reached its cluster. If false, they throw <see cref="UnreachableException"/> at
    /// once. Calls to a group or transaction coordinator are retried either way. Default true.
    /// </summary>
    public bool WaitThroughOutage { get; init; } = true;

    /// <summary>The age at which metadata is refreshed even if no request has failed. Default 5 min.</summary>
    public TimeSpan MetadataMaxAge { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The clock for all timeouts and backoffs. Default: the system clock.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>
    /// The clock for the retry backoffs of handlers and consumer callbacks, and for circuit breakers. A test can
    /// advance it without timing out requests. Default: <see cref="Clock"/>.
    /// </summary>
    public TimeProvider? HandlerClock { get; init; }

    /// <summary>Receives the client's log, in the category <c>Broker.Client</c>. Default: no logging.</summary>
    public ILoggerFactory? LoggerFactory { get; init; }

    /// <summary>
    /// Opens connections in place of TCP and TLS, for a client that runs inside a broker. The client disposes each
    /// stream, and prefers its bootstrap servers for metadata. Called concurrently.
    /// </summary>
    public Func<HostAndPort, CancellationToken, Task<Stream>>? OpenTunnel { get; init; }

    /// <summary>For jitter and other choices. The simulator seeds it.</summary>
    internal Random Random { get; init; } = Random.Shared;

    /// <summary>Set by a test cluster, which waits for these workers before it skips time.</summary>
    internal Workers? Workers { get; init; }

    /// <summary>The ignored settings of a credentials file, which is read before there is a logger.</summary>
    internal IReadOnlyList<string>? FileWarnings { get; init; }

    /// <summary>See <see cref="Waits"/>. Called on any thread, possibly under a lock, so it must not block.</summary>
    internal Action<string>? OnWait { get; init; }

    internal ILogger CreateLogger() => GuardedLogger.Create(LoggerFactory, ClientTelemetry.Name);

    /// <summary>Options for a comma-separated list of <c>host:port</c>.</summary>
    /// <exception cref="FormatException">The list is empty, or an address is malformed.</exception>
    public static ClientOptions For(string bootstrapServers)
    {
        List<HostAndPort> addresses = [];
        foreach (
            string part in bootstrapServers.Split(
                ',',
                StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
            )
        )
        {
            addresses.Add(
                HostAndPort.TryParse(part, out HostAndPort address)
                    ? address
                    : throw new FormatException(
                        $"'{part}' is not an address; use host:port, for example 127.0.0.1:9092"
                    )
            );
        }

        return new ClientOptions { BootstrapServers = addresses }.Validated();
    }

    /// <summary>
    /// Options from a credentials file, as <c>broker app add</c> writes it: a Kafka client's properties file of at most
    /// 4 MiB, with Java's or librdkafka's keys. Each new connection and re-authentication reads the login and the
    /// certificates again. If the file is missing or incomplete then, the client logs that and keeps the last good
    /// content. Values that the program replaces with <c>with</c> stay as they are.
    /// </summary>
    /// <exception cref="IOException">The file, or a certificate file that it names, cannot be read.</exception>
    /// <exception cref="FormatException">A setting is missing or invalid.</exception>
    public static ClientOptions FromFile(string path) => CredentialsFile.Open(path);

    internal ClientOptions Validated()
    {
        if (BootstrapServers is not { Count: > 0 })
        {
            throw new FormatException("no bootstrap server was given; specify at least one host:port");
        }

        if (ClusterId is not null && string.IsNullOrWhiteSpace(ClusterId))
            throw new ArgumentException("ClusterId is empty; omit it, or use the id from 'broker cluster status'");
        if (Lineage is not null && string.IsNullOrWhiteSpace(Lineage))
            throw new ArgumentException("Lineage is empty; omit it, or use the one from 'broker site status'");

        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(ConnectTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(RequestTimeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(SilenceLimit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(RetryBackoff, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfLessThan(RetryBackoffMax, RetryBackoff);
        Sasl?.Validate();
        ILogger log = CreateLogger();
        foreach (string warning in FileWarnings ?? [])
            log.SettingIgnored(warning);
        OptionChecks.WarnIfDays(log, ConnectTimeout);
        OptionChecks.WarnIfDays(log, RequestTimeout);
        OptionChecks.WarnIfDays(log, SilenceLimit);
        OptionChecks.WarnIfDays(log, RetryBackoffMax);
        OptionChecks.WarnIfDays(log, OperationTimeout);
        OptionChecks.WarnIfDays(log, MetadataMaxAge);
        return this;
    }
}
