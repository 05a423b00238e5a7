using Broker.Metadata;
using Broker.Model;
using Broker.Replication;
using Broker.Server.Configuration;
using Broker.Server.Security.Peers;
using Broker.Server.Security.Tls;
using Broker.Storage;
using Microsoft.Extensions.Logging;

namespace Broker.Server.Recovery;

/// <summary>A broker's report, or else why there is none.</summary>
/// <param name="IsRunning">Without a report: a broker has accepted the connection.</param>
internal readonly record struct SurvivorResponse(SurvivorReport? Report, string Failure = "", bool IsRunning = false);

/// <summary>
/// Sends <see cref="RecoveryOrder"/>s over the peer ports, with the credentials of one broker. If that broker is
/// stopped, the client locks its data directory until it is disposed, and responds in its place. Not thread-safe.
/// </summary>
internal sealed class SurvivorClient : IDisposable
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(15);

    /// <summary>A broker that restarts inside its process releases the lock for much less than this.</summary>
    private static readonly TimeSpan RestartPause = TimeSpan.FromMilliseconds(200);

    private readonly BrokerOptions _options;
    private readonly BrokerEnvironment _environment;
    private readonly DataDirectory? _stopped;
    private readonly ClusterId _cluster;
    private readonly CommandCalls _calls;
    private readonly PeerAdmission? _admission;
    private readonly SortedDictionary<BrokerId, HostAndPort> _addresses = [];

    /// <summary>Without a shared key, an empty replacement rejects a broker that is no voter.</summary>
    private readonly bool _mayBeUnknown;

    private SurvivorClient(BrokerOptions options, BrokerEnvironment environment, string root, bool isStopped)
    {
        (_options, _environment) = (options, environment);
        (_cluster, Incarnation incarnation) = DataDirectory.PeekIdentity(environment.Files, root, options.Id);
        if (_cluster.IsEmpty)
            throw NoSurvivor(root);

        if (options.Security.ChallengesPeers)
        {
            ILogger logger = environment.Loggers.CreateLogger("Broker.Security");
            PeerKeys keys = new(options.Security, environment.Time, logger);
            _mayBeUnknown = keys.IsEmpty && options.MetadataVoters.All(voter => voter.Id != options.Id);
            _admission = new PeerAdmission(options, keys, _ => null);
        }

        IPeerNetwork network =
            TlsPeerNetwork.Over(environment.PeerNetwork, options, environment.Time, environment.Loggers);
        _stopped = isStopped ? DataDirectory.Open(environment.Files, root, options.Id, environment.Random) : null;
        _addresses[options.Id] = options.PeerAdvertised;

        // Without a shared key, the brokers recognize the command by the incarnation of the data directory.
        _calls = new CommandCalls(
            new PeerIdentity(ClusterId.Empty, options.Id, incarnation, ProcessIncarnation.New(environment.Random)),
            environment.Mesh with
            {
                ConnectTimeout = options.PeerConnectTimeout,
                HandshakeTimeout = 2 * options.PeerConnectTimeout,
            },
            new(network, environment.Time, environment.Random, environment.Loggers)
            {
                NewMeter = environment.NewMeter,
                Authenticator = _admission,
            });
    }

    /// <summary>The data directory of this configuration's broker if that is stopped; otherwise null.</summary>
    public DataDirectory? Stopped => _stopped;

    /// <exception cref="DataDirectoryException">The data directory has never been part of a cluster.</exception>
    public static async Task<SurvivorClient> OpenAsync(
        BrokerOptions options, BrokerEnvironment environment, CancellationToken cancellation)
    {
        string root = Path.GetFullPath(options.DataDirectory);
        if (!environment.Files.FileExists(Path.Combine(root, "meta.json")))
            throw NoSurvivor(root);

        bool isStopped = IsUnlocked();
        if (isStopped)
            await Task.Delay(RestartPause, environment.Time, cancellation);
        return new SurvivorClient(options, environment, root, isStopped && IsUnlocked());

        bool IsUnlocked()
        {
            using IDisposable? held = environment.Files.TryLock(Path.Combine(root, "lock"));
            return held is not null;
        }
    }

    /// <summary>Reads the inventory of every broker that a survivor knows.</summary>
    /// <returns>Without a survey, why a broker that is running has not responded.</returns>
    /// <exception cref="RefusedByClusterException">A process at a broker's address cannot take part.</exception>
    public async Task<(BrokerSurvey? Survey, string? Obstacle)> SurveyAsync(CancellationToken cancellation)
    {
        RecoveryOrder order = new(RecoveryStep.ReadInventory);
        SurvivorResponse local = await SendAsync(_options.Id, order, cancellation);
        if (local.Report is not { } own)
            return (null, $"broker {_options.Id} is running, but does not respond ({local.Failure})");
        if (!own.HasData)
            throw NoSurvivor(Path.GetFullPath(_options.DataDirectory));

        SortedDictionary<BrokerId, SurvivorReport> reports = new() { [own.Broker] = own };
        Dictionary<BrokerId, string> failures = [];
        HashSet<HostAndPort> called = [];
        while (Uncalled() is [_, ..] round)
        {
            _admission?.Follow(reports.Values.SelectMany(each => each.Images).MaxBy(image => image.Index)!);
            Task<SurvivorResponse>[] calls = [.. round.Select(peer => CallAsync(peer.Address, order, cancellation))];
            await Waiting.AllAsync(calls);
            foreach (((BrokerId broker, HostAndPort address), Task<SurvivorResponse> call) in round.Zip(calls))
            {
                SurvivorResponse response = await call;
                if (response.IsRunning)
                    return (null, $"broker {broker} is running, but does not respond ({response.Failure})");
                if (response.Report is { } report && reports.TryAdd(report.Broker, report))
                    _addresses[report.Broker] = address;
                failures[broker] =
                    response.Report is { } other ? $"{address} is broker {other.Broker}" : response.Failure;
            }
        }

        return (new BrokerSurvey(own.Broker, reports.Values, failures), null);

        PeerAddress[] Uncalled()
        {
            SurvivorReport[] survivors = [.. reports.Values.Where(each => each.HasData)];
            HashSet<BrokerId> missing = [.. survivors.SelectMany(each => each.Known).Except(reports.Keys)];
            return [.. survivors.SelectMany(AddressesOf)
                .Where(peer => missing.Contains(peer.Broker) && called.Add(peer.Address))];
        }
    }

    /// <param name="broker">This configuration's, or one that has responded to a survey.</param>
    /// <exception cref="RefusedByClusterException">The process at the broker's address cannot take part.</exception>
    public async Task<SurvivorResponse> SendAsync(BrokerId broker, RecoveryOrder order, CancellationToken cancellation)
    {
        if (broker == _options.Id && _stopped is not null)
            return new(RespondFor(_stopped, order));

        SurvivorResponse response = await CallAsync(_addresses[broker], order, cancellation);
        return response.Report is { } other && other.Broker != broker
            ? new(null, $"{_addresses[broker]} is broker {other.Broker}")
            : response;
    }

    public void Dispose()
    {
        _calls.Dispose();
        _stopped?.Dispose();
    }

    private static IEnumerable<PeerAddress> AddressesOf(SurvivorReport report) => report.Addresses.Concat(
        report.Images.SelectMany(image => image.Brokers.Values).Select(each => new PeerAddress(each.Id, each.Peer)));

    private static DataDirectoryException NoSurvivor(string root) => new(
        $"Data directory {root} holds no cluster data. Check data.dir, and run the command on the host of a broker "
        + "that still has its data.");

    private async Task<SurvivorResponse> CallAsync(HostAndPort address, RecoveryOrder order, CancellationToken token)
    {
        try
        {
            return await _calls.SendAsync(address, SurvivorReport.Call, order, CallTimeout, token) switch
            {
                { Value.State.Cluster: { IsEmpty: false } cluster } when cluster.Root() != _cluster.Root() =>
                    new(null, $"{address} belongs to another cluster, {cluster}"),
                { IsOk: true, Value: var report } => new(report),
                { Status: PeerCallStatus.UnknownMethod } => new(null, $"{address} is a standby"),
                { Status: PeerCallStatus.Failed } => new(null, $"{address} has failed; see its log", IsRunning: true),
                _ => new(null, $"{address} is busy or restarting", IsRunning: true),
            };
        }
        catch (PeerConnectionException e) when (e.RefusedBy is { } old)
        {
            // This release refuses only a command that fails authentication.
            throw new RefusedByClusterException(
                $"The recovery was refused, because broker {old.Broker} at {address} runs release 1.4.0 or older. "
                + "Restart it with this release, or stop it and name it in --lost.");
        }
        catch (PeerConnectionException e) when (e.Error == PeerConnectionError.Protocol && !_mayBeUnknown)
        {
            throw new RefusedByClusterException(
                $"The recovery was refused, because the process at {address} may be a broker with its data: "
                + $"{e.Message}. Correct this broker's peer secret or certificate, or stop that process.");
        }
        catch (PeerConnectionException e)
        {
            return new(null, e.Message);
        }
    }

    // Opening a log would write to the directory.
    private SurvivorReport RespondFor(DataDirectory directory, RecoveryOrder order)
    {
        var files = new SurvivorFiles(_environment.Files, directory, _options.Id);
        files.Execute(order);
        var report = new SurvivorReport(_options.Id, files.Read(), "it is stopped");
        return order.Step != RecoveryStep.ReadInventory ? report : SurvivingMetadata.AddInventory(
            report, directory.Partitions().ToDictionary(id => id, _ => SurvivorReport.Unopened), _options, directory,
            _environment);
    }
}
