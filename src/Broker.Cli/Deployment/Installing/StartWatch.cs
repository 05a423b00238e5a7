using Broker.Model;
using Broker.Server.Configuration;

namespace Broker.Cli.Deployment.Installing;

/// <summary>Follows this host's broker after its installation, and finds what keeps it from joining.</summary>
internal sealed class StartWatch(BrokerOptions options, HostProbe probe)
{
    private int _restarts = int.MaxValue;

    /// <summary>Set once the broker has exited. Waiting is then over.</summary>
    public bool HasExited { get; private set; }

    /// <summary>What keeps the broker from listening with the installed certificate.</summary>
    public async Task<IEnumerable<string>> CheckStartedAsync(CancellationToken token)
    {
        UnitState unit = await UnitState.ReadAsync();
        HasExited = unit is { IsRunning: false, IsQueued: false } || unit.Restarts > _restarts;
        _restarts = unit.Restarts;
        return HasExited || await probe.CheckPeerAsync(Local(options.PeerBind), isOwn: true, token) is null
            ? []
            : [$"broker {options.Id} does not listen at {options.PeerBind} with the installed certificate yet"];
    }

    public async Task<IEnumerable<string>> CheckReadyAsync(CancellationToken token)
    {
        string[] starting = [.. await CheckStartedAsync(token)];
        return starting.Length > 0 || HasExited ? starting
            : await probe.CheckReadyAsync(Local(options.HttpBind!.Value), token) is not { } reason ? []
            : [$"broker {options.Id} is not ready: {reason}", .. await CheckVotersAsync(token)];
    }

    /// <summary>The problems of the voters and of this broker's own address, as seen from this host.</summary>
    public async Task<IEnumerable<string>> CheckVotersAsync(CancellationToken token)
    {
        IEnumerable<MetadataVoter> brokers = options.MetadataVoters.Where(voter => voter.Id != options.Id)
            .Append(new(options.Id, options.PeerAdvertised));
        return (await Task.WhenAll(brokers.Select(CheckAsync))).SelectMany(problems => problems);

        async Task<IEnumerable<string>> CheckAsync(MetadataVoter broker)
        {
            string?[] problems = await Task.WhenAll(
                probe.CheckPeerAsync(broker.Address, isOwn: false, token),
                probe.CheckClockAsync(broker.Address with { Port = options.HttpBind!.Value.Port }, token));
            return problems.OfType<string>().Select(text => $"broker {broker.Id} on {broker.Address.Host}: {text}");
        }
    }

    private static HostAndPort Local(HostAndPort bind) =>
        bind.Host is "*" or "0.0.0.0" or "::" ? bind with { Host = "127.0.0.1" } : bind;
}
