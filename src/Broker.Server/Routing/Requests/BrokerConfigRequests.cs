using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Security;
using Broker.Server.Services;
using Broker.Server.Services.Configs;

namespace Broker.Server.Routing.Requests;

/// <summary>Describes and changes a broker's configs on that broker, which authorizes and audits.</summary>
internal sealed class BrokerConfigRequests(BrokerRequests requests, IClusterView cluster)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public async Task<IEnumerable<EffectiveConfig>> DescribeAsync(CallContext call, BrokerId broker)
    {
        var request = new DescribeConfigsRequest();
        request.Resources.Add(
            new() { ResourceType = ConfigResource.Broker, ResourceName = $"{broker}", ConfigurationKeys = null });
        var result = (await SendAsync(call, broker, request, 4)).Results[0];
        AdminException.ThrowIfFailed(result.ErrorCode, result.ErrorMessage);
        return result.Configs.Select(
            each => new EffectiveConfig(each.Name, each.Value, each.ConfigSource, each.ReadOnly, each.IsSensitive));
    }

    public async Task AlterAsync(CallContext call, BrokerId broker, IEnumerable<ConfigChange> changes)
    {
        var request = new IncrementalAlterConfigsRequest();
        var resource = request.Resources.Add();
        (resource.ResourceType, resource.ResourceName) = (ConfigResource.Broker, $"{broker}");
        foreach ((string name, ConfigOperation operation, string? value) in changes)
            resource.Configs.Add(new() { Name = name, ConfigOperation = (sbyte)operation, Value = value });
        var result = (await SendAsync(call, broker, request, 1)).Responses[0];
        AdminException.ThrowIfFailed(result.ErrorCode, result.ErrorMessage);
    }

    private async Task<TResponse> SendAsync<TResponse>(
        CallContext call, BrokerId broker, IRequestFor<TResponse> request, short version)
        where TResponse : class, IResponse, new()
    {
        if (IsDown())
            throw new AdminException(ErrorCode.BrokerNotAvailable, $"Broker {broker} is not running.");
        call = call with { Timeout = Timeout };
        return (await requests.TryBrokerAsync(call, broker, request, version, IsDown)).OrThrow();

        bool IsDown() => !cluster.IsAlive(broker);
    }
}

/// <param name="Source">One of the sources of <see cref="ConfigSynonym"/>.</param>
internal sealed record EffectiveConfig(string Name, string? Value, sbyte Source, bool IsReadOnly, bool IsSensitive);
