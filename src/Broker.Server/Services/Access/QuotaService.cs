using System.Globalization;
using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Controller;
using Broker.Server.Security;

namespace Broker.Server.Services.Access;

/// <summary>Lists and changes client quotas, on any broker. Thread-safe.</summary>
internal sealed class QuotaService(IClusterView cluster, IController controller, Authorizer authorizer, AuditLog audit)
{
    public const string InvalidEntity = "A quota applies to a user, a client-id, both, or an ip.";

    private static readonly string[] AddressKeys = [ClientQuota.ConnectionCreationRate];

    private static readonly string[] ClientKeys =
    [
        ClientQuota.ProducerByteRate, ClientQuota.ConsumerByteRate, ClientQuota.RequestPercentage,
        ClientQuota.ControllerMutationRate,
    ];

    /// <summary>Linearizable.</summary>
    public async Task<(ChangeResult Error, IEnumerable<ClientQuota> Quotas)> ListAsync(CallContext call)
    {
        if (authorizer.Denial(call, AclOperation.DescribeConfigs, Resource.Cluster) is { } denial)
            return (denial, []);
        if (!await cluster.BarrierAsync(call.Timeout, call.Cancellation))
            return (ChangeResult.NoLeader, []);

        return (default, cluster.Image.Access.Quotas);
    }

    /// <param name="changes">A null value removes the quota.</param>
    public async Task<ChangeResult> AlterAsync(
        CallContext call, QuotaEntity entity, IReadOnlyList<(string Key, double? Value)> changes, bool validateOnly)
    {
        if (authorizer.Denial(call, AclOperation.AlterConfigs, Resource.Cluster) is { } denial)
            return denial;
        if ((Validate(entity) ?? Validate(changes, entity.Ip is null ? ClientKeys : AddressKeys)) is { } problem)
            return (ErrorCode.InvalidRequest, problem);

        var change = new AccessChanged([], [], [.. changes.Select(c => new ClientQuota(entity, c.Key, c.Value ?? 0))]);
        if (validateOnly)
            return AccessRules.Change(cluster.Image, change).Refusal;

        ChangeResult result = await controller.AlterAccessAsync(change, call.Timeout, AuditLog.Uncancelled);
        foreach ((string key, double? value) in changes)
        {
            string limit = value?.ToString(CultureInfo.InvariantCulture) ?? "none";
            audit.Changed(call, "AlterQuota", Resource.Cluster, result.Code, $"{entity} {key}={limit}");
        }

        return result;
    }

    private static string? Validate(QuotaEntity entity)
    {
        if ((entity.Ip is null) == ((entity.User ?? entity.ClientId) is null))
            return InvalidEntity;
        if (entity.ToComponents().Any(part => part.Name is { Length: 0 or > QuotaLimiter.MaxNameLength }))
            return $"A name must have 1 to {QuotaLimiter.MaxNameLength} characters.";

        return entity.Ip is null or QuotaEntity.Default || ClientAddress.Normalize(entity.Ip) is not null
            ? null
            : $"'{entity.Ip}' is not an IP address.";
    }

    private static string? Validate(IReadOnlyList<(string Key, double? Value)> changes, string[] keys)
    {
        HashSet<string> seen = [];
        foreach ((string key, double? value) in changes)
        {
            if (!keys.Contains(key))
                return $"This entity has no quota {AuditLog.Quote(key)}. It supports {string.Join(", ", keys)}.";
            if (!seen.Add(key))
                return $"{key} is given twice.";
            if (value is not (null or (> 0 and <= long.MaxValue)))
                return $"{key} must be a number greater than 0. To lift the limit, delete the quota.";
            if (key is not (ClientQuota.RequestPercentage or ClientQuota.ControllerMutationRate) && value % 1 > 0)
                return $"{key} must be a whole number.";
        }

        return null;
    }
}
