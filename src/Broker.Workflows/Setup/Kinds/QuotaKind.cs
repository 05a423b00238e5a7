using System.Globalization;
using Broker.Client.Administration;
using Broker.Model.Quotas;
using Broker.Protocol.Messages;
using Broker.Workflows.Setup.Files;

namespace Broker.Workflows.Setup.Kinds;

internal sealed class QuotaKind() : ResourceKind("quotas", "quota")
{
    private const string User = "user";
    private const string ClientId = "clientId";
    private const string Ip = "ip";

    public override Field[] Fields { get; } =
    [
        new(User, FieldType.Text(512), "A user name without User:, or * for the default.", FieldRole.Qualifier),
        new(ClientId, FieldType.Text(512), "A client id, or * for the default.", FieldRole.Qualifier),
        new(Ip, FieldType.Address, "An IP address, or * for the default.", FieldRole.Qualifier),
        new(ClientQuota.ProducerByteRate, FieldType.Size(1), "Produced bytes per second and broker."),
        new(ClientQuota.ConsumerByteRate, FieldType.Size(1), "Fetched bytes per second and broker."),
        new(ClientQuota.RequestPercentage, FieldType.PositiveNumber, "Request time, in percent of one thread."),
        new(ClientQuota.ControllerMutationRate, FieldType.PositiveNumber, "Partitions created or deleted per second."),
        new(
            ClientQuota.ConnectionCreationRate, FieldType.Count(1, long.MaxValue),
            "New connections per second from an address."),
    ];

    public override string? ScopeName(Resource resource) => resource[User] ?? resource[ClientId];

    public override IEnumerable<Resource> Declare(Resource entry, Problems problems)
    {
        if (MistakeOf(entry) is { } mistake)
            problems.Add(entry.Line, mistake);
        return [entry with { Name = NameOf(EntityOf(entry)) }];
    }

    public override async Task<IEnumerable<Resource>> ReadAsync(ClusterState cluster) =>
        (await cluster.Client.Quotas.ListAsync(cluster.Token)).GroupBy(quota => quota.Entity, Describe);

    public override Task ValidateAsync(SetupPlan plan, List<Change> changes) =>
        AlterAsync(plan.Cluster, changes, validateOnly: true);

    public override Task ApplyAsync(SetupPlan plan, Change[] changes) =>
        AlterAsync(plan.Cluster, changes, validateOnly: false);

    private static string? MistakeOf(Resource quota) =>
        (quota[Ip] is null) == ((quota[User] ?? quota[ClientId]) is null) ? "a quota needs user, clientId, both, or ip"
        : quota[User]?.StartsWith("User:", StringComparison.Ordinal) == true ? "write the user name without 'User:'"
        : quota.Values.Keys.All(key => key is User or ClientId or Ip)
            ? "a quota needs a limit, such as producer_byte_rate"
        : null;

    private static string NameOf(QuotaEntity entity) =>
        $"{entity with { User = Resource.Delimit(entity.User, next: " client-id=") }}";

    private static QuotaEntity EntityOf(Resource quota)
    {
        return new(Part(User), Part(ClientId), Part(Ip));

        string? Part(string key) => quota[key] == "*" ? QuotaEntity.Default : quota[key];
    }

    private static Task AlterAsync(ClusterState cluster, IEnumerable<Change> changes, bool validateOnly) =>
        cluster.ForEachAsync(changes, async change =>
        {
            AlterClientQuotasRequest request = new() { ValidateOnly = validateOnly };
            AlterClientQuotasRequest.EntryData entry = request.Entries.Add();
            foreach ((string type, string? name) in EntityOf(change.Subject).ToComponents())
                entry.Entity.Add(new() { EntityType = type, EntityName = name });
            foreach ((string key, _, string? limit) in change.Differences)
            {
                double value = double.Parse(limit ?? "0", CultureInfo.InvariantCulture);
                entry.Ops.Add(new() { Key = key, Value = value, Remove = limit is null });
            }

            var result = (await cluster.Client.SendToControllerAsync(request, cluster.Token)).Entries.Single();
            change.Record(result.ErrorCode, result.ErrorMessage);
        });

    private Resource Describe(QuotaEntity entity, IEnumerable<ClientQuota> limits)
    {
        Resource quota = new(NameOf(entity))
        {
            [User] = Part(entity.User),
            [ClientId] = Part(entity.ClientId),
            [Ip] = Part(entity.Ip),
        };
        foreach ((_, string key, double value) in limits)
        {
            quota[key] =
                FindField(key)?.Type.Parse(double.IsInteger(value) ? $"{long.CreateSaturating(value)}" : $"{value}");
            if (quota[key] is null)
                quota.Remarks.Add($"{key}={value} is not exported: Broker does not support it");
        }

        bool isValid = EntityOf(quota) == entity && MistakeOf(quota) is null && HasValidFields(quota);
        if (!isValid && quota.Remarks is [])
            quota.Remarks.Add("not exported: a setup file cannot name this entity");
        return quota with { IsImplicit = !isValid };

        static string? Part(string? name) => name == QuotaEntity.Default ? "*" : name;
    }

    private bool HasValidFields(Resource quota) =>
        quota.Values.All(each => FindField(each.Key)!.Type.Parse(each.Value) is not null);
}
