using Broker.Client.Connections;
using Broker.Protocol;
using Broker.Protocol.Admin.Health;
using Broker.Protocol.Messages;

namespace Broker.Client.Administration;

/// <inheritdoc cref="IConfigClient"/>
internal sealed class ConfigClient : IConfigClient
{
    private const sbyte DefaultSource = 5;
    private const sbyte Set = 0;
    private const sbyte Delete = 1;

    private readonly ClientOptions _options;
    private readonly ConnectionPool _pool;
    private readonly AdminClient _admin;

    internal ConfigClient(ClientOptions options, ConnectionPool pool, AdminClient admin) =>
        (_options, _pool, _admin) = (options, pool, admin);

    public async Task<IReadOnlyList<string>> ListResourcesAsync(
        ConfigResourceType type, CancellationToken token = default)
    {
        ListConfigResourcesRequest request = new() { ResourceTypes = { (sbyte)type } };
        ListConfigResourcesResponse response = await _admin.AskAnyAsync(request, token).ConfigureAwait(false);
        AdminClient.ThrowIfFailed(response.ErrorCode, $"resources of type {type} can't be listed", null);
        return [.. response.ConfigResources.Select(each => each.ResourceName).Order(StringComparer.Ordinal)];
    }

    public async Task<IReadOnlyList<ConfigEntry>> DescribeAsync(
        ConfigResourceType type, string name, CancellationToken token = default)
    {
        DescribeConfigsRequest request = new();
        request.Resources.Add(new() { ResourceType = (sbyte)type, ResourceName = name, ConfigurationKeys = null });
        var result = (await SendAsync(type, name, request, token).ConfigureAwait(false)).Results.Single();
        AdminClient.ThrowIfFailed(result.ErrorCode, $"{type} '{name}' can't be described", result.ErrorMessage);
        return
        [
            .. result.Configs.OrderBy(each => each.Name, StringComparer.Ordinal).Select(each => new ConfigEntry(
                each.Name, each.Value, each.ConfigSource == DefaultSource, each.ReadOnly, each.IsSensitive)
            {
                IsOverridden = each.ConfigSource == OwnSource(type, name),
            }),
        ];
    }

    public async Task AlterAsync(
        ConfigResourceType type,
        string name,
        IReadOnlyDictionary<string, string?> configs,
        CancellationToken token = default)
    {
        IncrementalAlterConfigsRequest request = new();
        var resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = ((sbyte)type, name);
        foreach ((string key, string? value) in configs)
            resource.Configs.Add(new() { Name = key, Value = value, ConfigOperation = value is null ? Delete : Set });
        var result = (await SendAsync(type, name, request, token).ConfigureAwait(false)).Responses.Single();
        AdminClient.ThrowIfFailed(result.ErrorCode, $"{type} '{name}': altering configs failed", result.ErrorMessage);
    }

    public async Task ReplaceAsync(
        ConfigResourceType type,
        string name,
        IReadOnlyDictionary<string, string?> configs,
        CancellationToken token = default)
    {
        AlterConfigsRequest request = new();
        var resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = ((sbyte)type, name);
        foreach ((string key, string? value) in configs.Where(config => config.Value is not null))
            resource.Configs.Add(new() { Name = key, Value = value });
        var result = (await SendAsync(type, name, request, token).ConfigureAwait(false)).Responses.Single();
        AdminClient.ThrowIfFailed(result.ErrorCode, $"{type} '{name}': replacing configs failed", result.ErrorMessage);
    }

    public Task<UnconfirmedBrokers> ListUnconfirmedBrokersAsync(CancellationToken token = default) => _admin.Operations
        .RunAsync(HealthOperations.ListUnconfirmedBrokers, new(), "cannot list the unconfirmed brokers", token);

    private async Task<TResponse> SendAsync<TResponse>(
        ConfigResourceType type, string name, IRequestFor<TResponse> request, CancellationToken token)
        where TResponse : class, IResponse, new()
    {
        if (type is not (ConfigResourceType.Broker or ConfigResourceType.BrokerLogger) || name.Length == 0)
        {
            return request is DescribeConfigsRequest
                ? await _admin.AskAnyAsync(request, token).ConfigureAwait(false)
                : await _admin.TellAsync(request, token).ConfigureAwait(false);
        }

        ClusterDescription cluster = await _admin.DescribeClusterAsync(token).ConfigureAwait(false);
        BrokerDescription broker = cluster.Brokers.FirstOrDefault(each => each.Id.ToString() == name)
            ?? throw new RequestException(
                ErrorCode.BrokerNotAvailable, $"{type} '{name}'", "no running broker has this id");
        BrokerConnection connection = await _pool.GetAsync(broker.Address, token).ConfigureAwait(false);
        return await connection.SendAsync(request, _options.RequestTimeout, token).ConfigureAwait(false);
    }

    // Kafka's ConfigSource for a dynamic value of the resource itself. An empty broker name is the cluster default.
    private static int OwnSource(ConfigResourceType type, string name) => type switch
    {
        ConfigResourceType.Topic => 1,
        ConfigResourceType.Broker => name.Length > 0 ? 2 : 3,
        ConfigResourceType.Group => 8,
        _ => 6,
    };
}
