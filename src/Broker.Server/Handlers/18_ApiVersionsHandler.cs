using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Controller;
using Broker.Server.Handlers.Dispatch;
using Broker.Server.Handlers.Transactions;
using Broker.Server.Monitoring;
using Broker.Server.Network.Frames;

namespace Broker.Server.Handlers;

/// <summary>
/// ApiVersions, versions 0 to 4. Any other version gets a version 0 response with UNSUPPORTED_VERSION and this API's
/// versions (KIP-511). Lists each API that has a handler with its versions, and the supported and finalized feature
/// levels (KIP-584).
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
        try
        {
            if (Api.CanRead(version))
                Read(context);
        }
        finally
        {
            context.Frame.Release();
        }

        var answer = new ApiVersionsResponse();
        if (Api.CanRead(version))
        {
            // Some clients fail on a key that Kafka does not define.
            bool isSdk = context.Session.IsOfSdk;
            Fill(answer, _apis.Where(api => isSdk || api.Key != ApiKey.Admin));
            FillFeatures(answer, _cluster.Image);
        }
        else
        {
            answer.ErrorCode = ErrorCode.UnsupportedVersion;
            Fill(answer, [Api]);
            version = 0;
        }

        ResponseFrame response = context.Buffers.Responses.Rent();
        Frame.WriteResponse(response.Writer, Api, version, context.Header.CorrelationId, answer);
        return new(response);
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
        Fill(
            TransactionFeature.Name,
            TransactionFeature.Oldest,
            TransactionFeature.Newest,
            TransactionFeature.LevelOf(image));
        Fill(
            GroupFeature.Name,
            GroupFeature.ConsumerProtocol,
            GroupFeature.ConsumerProtocol,
            image.Level >= FeatureLevel.ConsumerGroups ? GroupFeature.ConsumerProtocol : null);
        Fill("share.version", 1, 1, image.Level >= FeatureLevel.ShareGroups ? 1 : null);

        void Fill(string name, short oldest, short newest, int? level)
        {
            ApiVersionsResponse.SupportedFeatureKey supported = answer.SupportedFeatures.Add();
            (supported.Name, supported.MinVersion, supported.MaxVersion) = (name, oldest, newest);
            if (level is not { } known)
                return;
            ApiVersionsResponse.FinalizedFeatureKey finalized = answer.FinalizedFeatures.Add();
            finalized.Name = name;
            finalized.MinVersionLevel = finalized.MaxVersionLevel = (short)known;
        }
    }

    /// <summary>Records the client's software. A malformed body closes the connection, as for every API.</summary>
    private static void Read(in RequestContext context)
    {
        var reader = new ProtocolReader(context.Frame.Memory, context.Buffers.Names);
        RequestHeader.Read(ref reader);
        var request = new ApiVersionsRequest();
        request.Read(ref reader, context.Version);
        context.Session.IsOfSdk |= request.ClientSoftwareName == ClientSoftware.Sdk;
        if (request.ClientSoftwareName is { Length: > 0 } name)
            context.Session.Software = ConnectionSummary.Shorten($"{name} {request.ClientSoftwareVersion}");
    }
}
