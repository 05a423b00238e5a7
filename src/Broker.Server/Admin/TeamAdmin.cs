using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol.Admin.Teams;
using Broker.Server.Controller;
using Broker.Server.Controller.Messages;
using Broker.Server.Monitoring.Teams;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Admin;

/// <summary>Lists, sets and removes the limits of teams. Thread-safe.</summary>
internal sealed class TeamAdmin(
    IClusterView cluster, ControllerClient controller, TeamUsage usage, Authorizer authorizer, AuditLog audit)
{
    /// <summary>Limits stay in force without a metadata leader, so a listing then uses this broker's image.</summary>
    private static readonly TimeSpan ListCatchUp = TimeSpan.FromSeconds(2);

    public async Task<ListTeamsResponse> ListAsync(CallContext call, ListTeamsRequest request)
    {
        await cluster.BarrierAsync(ListCatchUp, call.Cancellation);
        ClusterImage image = cluster.Image;
        bool seesAll = authorizer.Allows(call, AclOperation.Describe, Resource.Cluster);
        Team[] visible =
        [
            .. image.Teams.Values.Where(team => seesAll || image.TopicsOf(team).Prepend(team.Prefix)
                .Any(topic => authorizer.CanSeeTopic(call, topic))),
        ];
        if (visible is [])
            return new([]);
        await usage.RefreshAsync();
        return new(usage.Describe(visible));
    }

    public async Task<TeamStatus> SetAsync(CallContext call, SetTeamRequest request)
    {
        await BeginChangeAsync(call);
        TeamLimits limits = request.Limits;
        var team = new Team(
            limits.Prefix, limits.MaxPartitions, limits.MaxBytes, limits.MinReplicationFactor, limits.AllowRestore);

        if (TeamPlanner.Set(cluster.Image, team).Refusal is { } refusal)
            throw new AdminException(refusal);
        if (!request.ValidateOnly)
        {
            string detail = $"maxPartitions={Text(team.MaxPartitions)} maxBytes={Text(team.MaxBytes)} "
                + $"minReplicationFactor={Text(team.MinReplicationFactor)} allowRestore={team.AllowRestore}";
            await CommitAsync(call, new SetTeam(team), nameof(SetTeam), team.Prefix, detail);
            await usage.RefreshAsync();
        }

        return usage.Describe([team])[0];

        static string Text(long? limit) => limit is null ? "none" : $"{limit}";
    }

    public async Task<RemoveTeamResponse> RemoveAsync(CallContext call, RemoveTeamRequest request)
    {
        await BeginChangeAsync(call);
        bool exists = cluster.Image.Teams.ContainsKey(request.Prefix);
        if (exists)
            await CommitAsync(call, new RemoveTeam(request.Prefix), nameof(RemoveTeam), request.Prefix, "");
        return new(exists);
    }

    // Allowing restores grants access, so a change needs the same permission as one of ACLs.
    private async Task BeginChangeAsync(CallContext call)
    {
        AdminException.ThrowIfFailed(authorizer.Denial(call, AclOperation.Alter, Resource.Cluster));
        await cluster.CatchUpAsync(call);
    }

    private async Task CommitAsync(
        CallContext call, ControllerRequest change, string action, string prefix, string detail)
    {
        ChangeResult result = await controller.ChangeAsync([change], call.Timeout, AuditLog.Uncancelled);
        audit.Changed(call, action, Resource.Topic($"{prefix}*"), result.Code, detail);
        AdminException.ThrowIfFailed(result);
    }
}
