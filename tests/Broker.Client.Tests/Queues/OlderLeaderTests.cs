using System.Text.Json;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Admin;
using Broker.Protocol.Messages;
using Xunit;

namespace Broker.Client.Tests.Queues;

/// <summary>During an upgrade, the metadata leader may lack an operation that another broker has.</summary>
[Trait("Tier", "Default")]
public sealed class OlderLeaderTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Queues_are_listed_and_found_by_a_newer_broker_if_there_is_one(bool hasNewer)
    {
        QueueName brief = new("brief") { Name = "brief", VirtualHost = "/", Owner = 2 };
        await using ScriptedBroker leader = new(), other = new();
        foreach (ScriptedBroker broker in (ScriptedBroker[])[leader, other])
        {
            broker.On<ApiVersionsRequest>(ApiKey.ApiVersions, _ => Versions());
            broker.On<MetadataRequest>(ApiKey.Metadata, _ => Metadata(leader, other));
            broker.On<ListGroupsRequest>(ApiKey.ListGroups, _ => new ListGroupsResponse());
            broker.On<AdminRequest>(ApiKey.Admin, _ => new AdminResponse { ErrorCode = ErrorCode.UnsupportedVersion });
        }

        if (hasNewer)
        {
            QueuePage page = new([new(brief, "Empty", [])], [], Next: null);
            other.On<AdminRequest>(ApiKey.Admin, request => new AdminResponse
            {
                Body = request.Operation == QueueOperations.List.Name
                    ? JsonSerializer.SerializeToUtf8Bytes(page, QueueOperations.List.Response)
                    : JsonSerializer.SerializeToUtf8Bytes(brief, QueueOperations.DescribeName.Response),
            });
        }

        await using BrokerClient client = await leader.ConnectAsync(Token);
        QueuePage listed = await client.Queues.ListCountsAsync(token: Token);

        Assert.Equal(hasNewer ? [brief] : [], listed.Queues.Select(each => each.Queue));
        Assert.Equal(hasNewer ? brief : new("brief"), await client.Queues.FindAsync(new("brief"), Token));
    }

    private static ApiVersionsResponse Versions()
    {
        ApiVersionsResponse response = new();
        foreach (ApiDescription api in ApiCatalogue.All.Where(each => each.Key != ApiKey.SaslHandshake))
        {
            ApiVersionsResponse.ApiVersion served = response.ApiKeys.Add();
            (served.ApiKey, served.MinVersion, served.MaxVersion) = ((short)api.Key, api.MinVersion, api.MaxVersion);
        }

        return response;
    }

    private static MetadataResponse Metadata(params ScriptedBroker[] brokers)
    {
        MetadataResponse response = new() { ControllerId = ScriptedBroker.Id };
        foreach ((int index, ScriptedBroker each) in brokers.Index())
        {
            MetadataResponse.MetadataResponseBroker broker = response.Brokers.Add();
            (broker.NodeId, broker.Host, broker.Port) = (new BrokerId(index + 1), each.Address.Host, each.Address.Port);
        }

        return response;
    }
}
