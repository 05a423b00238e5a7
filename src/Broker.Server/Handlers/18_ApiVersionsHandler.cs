using Broker.Metadata;
using Broker.Model;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Handlers.Transactions;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Network.Frames;
using Broker.Server.Services;

namespace Broker.Server.Handlers;

/// <summary>
/// ApiVersions, versions 0 to 5. Any other version gets a version 0 response with UNSUPPORTED_VERSION and this API's
/// versions (KIP-511). Lists each API that has a handler with its versions, and the supported and finalized feature
/// levels (KIP-584). A client that expects another cluster or broker gets REBOOTSTRAP_REQUIRED (KIP-1242).
/// </summary>
internal sealed class ApiVersionsHandler : ApiHandler
{
    private readonly IClusterView _cluster;
    private readonly IReadOnlyList<ApiDescription> _apis;

    public ApiVersionsHandler(IClusterView cluster, IReadOnlyList<ApiHandler> others)
        : base(ApiKey.ApiVersions)
    {
        _cluster = cluster;
        _apis = [.. others.Select(handler => handler.Api).Append(Api).OrderBy(api => api.Key)];
    }

    public override ValueTask<ResponseFrame?> HandleAsync(RequestContext context)
    {
        short version = context.Version;
        var answer = new ApiVersionsResponse();
        try
        {
            answer.ErrorCode = Api.CanRead(version) ? CheckIdentity(Read(context)) : ErrorCode.UnsupportedVersion;
        }
        finally
        {
            context.Frame.Release();
        }

        if (answer.ErrorCode == ErrorCode.None)
        {
            // Some clients fail on a key that Kafka does not define.
            bool isSdk = context.Session.IsOfSdk;
            Fill(answer, _apis.Where(api => isSdk || api.Key < ApiKey.Admin));
            FillFeatures(answer, _cluster.Image);
            if (UnlistedBrokers.IsLibrdkafka(context.Session.Software ?? ""))
                context.Session.DroppedBrokers.OnConnect(UnlistedBrokers.Find(_cluster), _cluster.Image);
        }
        else if (answer.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            Fill(answer, [Api]);
            version = 0;
        }

        ResponseFrame response = context.Buffers.Responses.Rent();
        Frame.WriteResponse(response.Writer, Api, version, context.Header.CorrelationId, answer);
        return new(response);
    }

    // Also before a login, unlike Kafka, because some clients send ApiVersions only then. It discloses neither id.
    private ErrorCode CheckIdentity(ApiVersionsRequest request)
    {
        if ((request.ClusterId is null) != (request.NodeId == BrokerId.None))
            return ErrorCode.InvalidRequest;
        return request.ClusterId is null
            || (request.NodeId == _cluster.Self && request.ClusterId == _cluster.Image.ClusterId.ToString())
                ? ErrorCode.None
                : ErrorCode.RebootstrapRequired;
    }

    private static void Fill(ApiVersionsResponse answer, IEnumerable<ApiDescription> apis)
    {
        foreach (ApiDescription api in apis)
        {
            ApiVersionsResponse.ApiVersion entry = answer.ApiKeys.Add();
            entry.ApiKey = (short)api.Key;
            entry.MinVersion = api.MinVersion;
            entry.MaxVersion = api.MaxVersion;
        }
    }

    private static void FillFeatures(ApiVersionsResponse answer, ClusterImage image)
    {
        answer.FinalizedFeaturesEpoch = image.Index;
        Fill(BrokerFeature.Name, BrokerFeature.Oldest, BrokerFeature.Newest, image.Level);
        Fill(TransactionFeature.Name, TransactionFeature.Oldest, TransactionFeature.Newest, TransactionFeature.Newest);
        Fill(GroupFeature.Name, 1, 1, GroupFeature.ConsumerProtocol);
        Fill("share.version", 1, 1, 1);
        Fill("streams.version", 1, 1, 1);

        void Fill(string name, short oldest, short newest, int level)
        {
            ApiVersionsResponse.SupportedFeatureKey supported = answer.SupportedFeatures.Add();
            (supported.Name, supported.MinVersion, supported.MaxVersion) = (name, oldest, newest);
            ApiVersionsResponse.FinalizedFeatureKey finalized = answer.FinalizedFeatures.Add();
            finalized.Name = name;
            finalized.MinVersionLevel = finalized.MaxVersionLevel = (short)level;
        }
    }

    /// <summary>Records the client's software. A malformed body closes the connection, as for every API.</summary>
    private static ApiVersionsRequest Read(in RequestContext context)
    {
        var reader = new ProtocolReader(context.Frame.Memory, context.Buffers.Names);
        RequestHeader.Read(ref reader);
        var request = new ApiVersionsRequest();
        request.Read(ref reader, context.Version);
        context.Session.IsOfSdk |= request.ClientSoftwareName == ClientSoftware.Sdk;
        if (request.ClientSoftwareName is { Length: > 0 } name)
            context.Session.Software = ConnectionSummary.Shorten($"{name} {request.ClientSoftwareVersion}");
        return request;
    }
}
