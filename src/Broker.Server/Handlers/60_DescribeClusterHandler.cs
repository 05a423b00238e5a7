using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Replication;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Health;
using Broker.Server.Security;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// DescribeCluster, versions 0 to 2. Controller endpoints cannot be described: clients reach the metadata leader
/// through any broker.
/// </summary>
internal sealed class DescribeClusterHandler(IClusterView cluster, HealthService health, Authorizer authorizer)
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
            FillHealth(response, context.Call);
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

    private void FillHealth(DescribeClusterResponse response, CallContext call)
    {
        ((response.ErrorCode, response.ErrorMessage), HealthFindings? findings) = health.Describe(call);
        if (findings is null)
            return;

        response.Health = new DescribeClusterResponse.BrokerHealth
        {
            BrokerId = cluster.Self,
            HiddenLeaderless = findings.HiddenLeaderless,
            HiddenDegraded = findings.HiddenDegraded,
            HiddenTwoReplicaTopics = findings.HiddenTwoReplicaTopics,
        };
        response.Health.Down.AddRange(findings.Down);
        foreach (HealthCondition condition in findings.Conditions)
        {
            DescribeClusterResponse.HealthCondition entry = response.Health.Conditions.Add();
            (entry.Kind, entry.Message) = (condition.Kind, condition.Message);
            entry.IsFailure = condition.Severity == Severity.Failure;
        }

        foreach (PeerLinkState link in findings.Links)
        {
            DescribeClusterResponse.PeerLink entry = response.Health.Links.Add();
            (entry.Peer, entry.IsOutboundUp, entry.IsInboundUp) = (link.Peer, link.Outbound, link.Inbound);
            (entry.RoundTripMicros, entry.Relay) = ((long?)link.RoundTrip?.TotalMicroseconds ?? -1, link.Relay);
        }
    }
}
