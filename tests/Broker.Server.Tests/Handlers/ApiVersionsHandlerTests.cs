using Broker.Metadata;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Network;
using Broker.Server.Network.Frames;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Handlers;

public sealed class ApiVersionsHandlerTests : IDisposable
{
    private readonly HandlerBench _bench = new();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    public async Task Every_api_that_is_served_is_listed_with_its_versions_and_no_other(short version)
    {
        var request = new ApiVersionsRequest { ClientSoftwareName = "c", ClientSoftwareVersion = "1" };
        ApiVersionsResponse response = await _bench.AskAsync(request, version);
        Assert.Equal(ErrorCode.None, response.ErrorCode);
        Assert.Equal(
            "0:0-13 1:4-18 2:0-11 3:0-13 8:1-10 9:1-10 10:0-6 11:0-9 12:0-4 13:0-5 14:0-5 15:0-6 16:0-5 17:0-1 18:0-5 "
            + "19:2-7 20:1-6 21:0-2 22:0-5 23:2-4 24:0-5 25:0-4 26:0-5 27:1-2 28:0-6 29:1-3 30:1-3 31:1-3 "
            + "32:1-4 33:0-2 34:1-2 35:1-5 36:0-2 37:0-3 42:0-3 43:0-2 44:0-1 45:0-1 46:0-0 47:0-0 48:0-1 49:0-1 "
            + "50:0-0 51:0-0 55:0-2 57:0-2 60:0-2 61:0-0 64:0-0 65:0-0 66:0-2 68:0-1 69:0-1 74:0-1 75:0-0 "
            + "76:1-1 77:1-1 78:1-2 79:1-2 80:0-1 81:0-0 88:0-1 89:0-1 90:0-1 91:0-0 92:0-0",
            string.Join(' ', response.ApiKeys.Select(api => $"{api.ApiKey}:{api.MinVersion}-{api.MaxVersion}")));
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    public async Task From_version_3_on_the_levels_of_broker_and_cluster_are_told(short version, bool told)
    {
        var request = new ApiVersionsRequest { ClientSoftwareName = "c", ClientSoftwareVersion = "1" };
        ApiVersionsResponse response = await _bench.AskAsync(request, version);
        string[] expected = !told ? [] :
        [
            "broker.version 13-14", "transaction.version 1-2", "group.version 1-1", "share.version 1-1",
            "streams.version 1-1",
        ];
        Assert.Equal(
            expected,
            response.SupportedFeatures.Select(feature => $"{feature.Name} {feature.MinVersion}-{feature.MaxVersion}"));
        Assert.Equal(
            told ? [14, 2, 1, 1, 1] : [], response.FinalizedFeatures.Select(feature => (int)feature.MaxVersionLevel));
        Assert.Equal(told ? _bench.Cluster.Image.Index : -1, response.FinalizedFeaturesEpoch);
    }

    [Theory]
    [InlineData("own", 0, ErrorCode.None)]
    [InlineData("own", 1, ErrorCode.RebootstrapRequired)]
    [InlineData("other", 0, ErrorCode.RebootstrapRequired)]
    [InlineData("", 0, ErrorCode.RebootstrapRequired)]
    [InlineData("own", null, ErrorCode.InvalidRequest)]
    [InlineData(null, 0, ErrorCode.InvalidRequest)]
    public async Task Version_5_checks_the_cluster_and_broker_id(string? cluster, int? idOffset, ErrorCode expected)
    {
        var request = new ApiVersionsRequest
        {
            ClusterId = cluster == "own" ? _bench.Cluster.Image.ClusterId.ToString() : cluster,
            NodeId = new((_bench.Cluster.Self.Value + idOffset) ?? -1),
        };

        ApiVersionsResponse response = await _bench.AskAsync(request, 5);

        Assert.Equal(expected, response.ErrorCode);
        Assert.Equal(expected == ErrorCode.None, response.ApiKeys.Count > 0);
    }

    [Fact]
    public async Task A_stopping_broker_responds_without_delay()
    {
        var time = new FakeTimeProvider();
        using var bench = new HandlerBench(FeatureLevel.Newest, time);
        Assert.True(bench.AskAsync(new ApiVersionsRequest(), 2).IsCompleted);

        bench.Shutdown.Begin();
        Task<ApiVersionsResponse> asked = bench.AskAsync(new ApiVersionsRequest(), 2);
        Assert.True(asked.IsCompleted);
        Assert.Equal(ErrorCode.None, (await asked).ErrorCode);
    }

    [Fact]
    public async Task A_version_from_the_future_is_answered_in_version_0()
    {
        byte[] request = [0, 18, 0, 99, 0, 0, 0, 5, 0xFF, 0xFF, 1, 2, 3, 4];
        ResponseFrame? response = await _bench.Dispatcher.HandleAsync(_bench.Session, RequestFrame.Of(request));
        var reader = new ProtocolReader(response!.Writer.ToArray().AsMemory(4));
        Assert.Equal(5, reader.ReadInt32());
        var answer = new ApiVersionsResponse();
        answer.Read(ref reader, 0);
        response.Release();
        Assert.Equal(ErrorCode.UnsupportedVersion, answer.ErrorCode);
        ApiVersionsResponse.ApiVersion own = answer.ApiKeys[0];
        Assert.Equal((18, 0, 5), (own.ApiKey, own.MinVersion, own.MaxVersion));
    }

    [Theory]
    [InlineData(1000, 0, "1000")]
    [InlineData(38, 0, "CreateDelegationToken")]
    [InlineData(-1, 0, "-1")]
    [InlineData(3, 14, "0 to 13")]
    [InlineData(1, 3, "4 to 18")]
    public void What_is_not_served_is_objected_to_by_name(short key, short version, string names) =>
        Assert.Contains(names, _bench.Dispatcher.Objection(key, version), StringComparison.Ordinal);

    [Theory]
    [InlineData(18, 99)]
    [InlineData(0, 0)]
    [InlineData(3, 12)]
    public void What_can_be_answered_is_let_in(short key, short version) =>
        Assert.Null(_bench.Dispatcher.Objection(key, version));

    [Theory]
    [InlineData(new byte[] { 0, 3, 0, 12, 0, 0, 0, 1, 0x7F, 0xFF })]
    [InlineData(new byte[] { 0, 3, 0, 12, 0, 0, 0, 1, 0xFF, 0xFF, 0, 0xFF, 0xFF, 0xFF, 0xFF, 0x0F })]
    [InlineData(new byte[] { 0, 18, 0, 3, 0, 0, 0, 1, 0xFF, 0xFF, 0 })]
    public async Task A_malformed_request_closes_the_connection_and_leaks_no_frame(byte[] bytes)
    {
        RequestFrame frame = RequestFrame.Of(bytes);
        await Assert.ThrowsAsync<ClientLostException>(
            async () => await _bench.Dispatcher.HandleAsync(_bench.Session, frame));
        Assert.Throws<ObjectDisposedException>(frame.Release);
    }
}
