using Broker.Model;
using Broker.Server.Configuration;
using Broker.Server.Http;

namespace Broker.Workflows.Deployment.Installing;

/// <summary>Follows this host's broker after its installation, and finds what keeps it from joining.</summary>
internal sealed class StartWatch(BrokerOptions options, HostProbe probe, SystemPrograms programs)
{
    private int _restarts = int.MaxValue;

    /// <summary>Set once the broker has exited. Waiting is then over.</summary>
    public bool HasExited { get; private set; }

    /// <summary>What keeps the broker from listening with the installed certificate.</summary>
    public async Task<IEnumerable<string>> CheckStartedAsync(CancellationToken token)
    {
        UnitState unit = await UnitState.ReadAsync(programs);
        HasExited = unit is { IsRunning: false, IsQueued: false } || unit.Restarts > _restarts;
        _restarts = unit.Restarts;
        return HasExited || await probe.CheckPeerAsync(Local(options.PeerBind), isOwn: true, token) is null
            ? []
            : [$"broker {options.Id} does not listen at {options.PeerBind} with the installed certificate yet"];
    }

    /// <summary>What keeps the broker from being ready, or from having both links with each running broker.</summary>
    public async Task<IEnumerable<string>> CheckReadyAsync(CancellationToken token)
    {
        string[] starting = [.. await CheckStartedAsync(token)];
        if (starting.Length > 0 || HasExited)
            return starting;

        HostAndPort http = Local(options.HttpBind!.Value);
        string? reason = await probe.CheckReadyAsync(http, token);
        ProbedLink[]? links = await probe.ReadLinksAsync(http, token);
        if (reason is not null)
        {
            string[] inbound = await ExplainAsync(links?.Where(link => !link.Inbound) ?? [], token);
            return [$"broker {options.Id} is not ready: {reason}", .. inbound, .. await CheckVotersAsync(token)];
        }

        return links is null
            ? [$"broker {options.Id} does not report its links"]
            : await ExplainAsync(links.Where(link => !link.Inbound || !link.Outbound), token);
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

    private async Task<string[]> ExplainAsync(IEnumerable<ProbedLink> broken, CancellationToken token)
    {
        return [.. (await Task.WhenAll(broken.Select(ExplainLinkAsync))).SelectMany(lines => lines)];

        async Task<List<string>> ExplainLinkAsync(ProbedLink link)
        {
            List<string> lines = [];
            HostAndPort? peer = options.MetadataVoters.FirstOrDefault(voter => voter.Id.Value == link.Broker)?.Address;
            if (!link.Inbound)
            {
                // Only the other broker knows why its attempts fail. Its HTTP port may be closed to this host.
                ProbedLink[]? theirs = peer is null
                    ? null
                    : await probe.ReadLinksAsync(peer.Value with { Port = options.HttpBind!.Value.Port }, token);
                LinkDiagnosis diagnosis = new(
                    options.PeerAdvertised,
                    await HostCheck.ResolveAsync(options.PeerAdvertised.Host, token),
                    IsWildcard(options.PeerBind) ? [] : await HostCheck.ResolveAsync(options.PeerBind.Host, token));
                lines.Add(diagnosis.OfInbound(
                    link.Broker, theirs?.FirstOrDefault(each => each.Broker == options.Id.Value)?.Failure));
            }

            if (!link.Outbound)
            {
                lines.Add(LinkDiagnosis.OfOutbound(
                    link, peer is null ? null : await probe.CheckPeerAsync(peer.Value, isOwn: false, token)));
            }

            return lines;
        }
    }

    private static bool IsWildcard(HostAndPort bind) => bind.Host is "*" or "0.0.0.0" or "::";

    private static HostAndPort Local(HostAndPort bind) => IsWildcard(bind) ? bind with { Host = "127.0.0.1" } : bind;
}
