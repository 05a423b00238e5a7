using Broker.Metadata;
using Broker.Model.Acls;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// DescribeCluster, versions 0 to 2. Controller endpoints cannot be described: clients reach the metadata leader
/// through any broker.
/// </summary>
internal sealed class DescribeClusterHandler(IClusterView cluster, Authorizer authorizer)
    : MessageHandler<DescribeClusterRequest, DescribeClusterResponse>(ApiKey.DescribeCluster)
{
    private const sbyte Brokers = 1;
    private const sbyte Controllers = 2;

    public Uri? SchemaRegistryUrl { get; init; }

    protected override ValueTask<bool> AnswerAsync(
        Exchange<DescribeClusterRequest, DescribeClusterResponse> exchange, RequestContext context)
    {
        (DescribeClusterRequest request, DescribeClusterResponse response) = (exchange.Request, exchange.Response);
        response.EndpointType = request.EndpointType;
        response.ClusterId = cluster.Image.ClusterId.ToString();
        if (request.EndpointType != Brokers)
        {
            response.ErrorCode = request.EndpointType == Controllers
                ? ErrorCode.MismatchedEndpointType
                : ErrorCode.UnsupportedEndpointType;
            response.ErrorMessage = "Only broker endpoints can be described.";
            return ValueTask.FromResult(true);
        }

        response.ControllerId = cluster.Controller;
        if (request.IncludeQuorumState)
            response.LacksMetadataLeader = response.ControllerId != cluster.MetadataLeader;
        if (request.IncludeSchemaRegistry)
            response.SchemaRegistryUrl = SchemaRegistryUrl?.AbsoluteUri ?? "";
        if (request.IncludeHealth)
            IdentifyBroker(response, context.Call);
        if (request.IncludeClusterAuthorizedOperations)
            response.ClusterAuthorizedOperations = authorizer.OperationsOn(context.Call, Resource.Cluster);

        foreach (BrokerRegistration broker in cluster.Image.Brokers.Values)
        {
            bool isFenced = !cluster.IsAlive(broker.Id);
            if ((isFenced && !request.IncludeFencedBrokers)
                || BrokerAddresses.On(broker, context.Listener) is not { } address)
            {
                continue;
            }

            DescribeClusterResponse.DescribeClusterBroker entry = response.Brokers.Add();
            entry.BrokerId = broker.Id;
            entry.Host = address.Host;
            entry.Port = address.Port;
            entry.Rack = broker.Rack;
            entry.IsFenced = isFenced;
        }

        return ValueTask.FromResult(true);
    }

    /// <summary>A health check verifies that each advertised address leads to its broker.</summary>
    private void IdentifyBroker(DescribeClusterResponse response, CallContext call)
    {
        if (authorizer.Denial(call, AclOperation.Describe, Resource.Cluster) is { } denial)
            (response.ErrorCode, response.ErrorMessage) = denial;
        else
            response.Health = new DescribeClusterResponse.BrokerHealth { BrokerId = cluster.Self };
    }
}
