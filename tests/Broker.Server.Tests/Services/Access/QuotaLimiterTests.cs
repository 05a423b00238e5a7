using Broker.Metadata;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Protocol.Messages;
using Broker.Server.Network.Frames;
using Broker.Server.Security;
using Broker.Server.Services.Access;
using Broker.Server.Tests.Compatibility;
using Broker.Server.Tests.Handlers;
using Broker.Server.Tests.Handlers.Departing;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Services.Access;

public sealed class QuotaLimiterTests : IDisposable
{
    private const string Default = QuotaEntity.Default;
    private const string Bytes = ClientQuota.ProducerByteRate;

    private static readonly CallContext Alice = new(new Principal("alice"), "::1", "app", "client", default);

    private readonly FakeTimeProvider _time = new();
    private readonly HandlerBench _bench;

    public QuotaLimiterTests() => _bench = new HandlerBench(FeatureLevel.Newest, _time);

    private QuotaLimiter Limiter => _bench.Services.QuotaLimiter;

    public void Dispose() => _bench.Dispose();

    [Fact]
    public void The_most_specific_quota_applies()
    {
        QuotaEntity[] ascending =
        [
            new(null, Default), new(null, "app"), new(Default), new(Default, Default), new(Default, "app"),
            new("alice"), new("alice", Default), new("alice", "app"),
        ];
        Assert.Null(Limiter.LimitOf(Alice, Bytes));
        for (int i = 0; i < ascending.Length; i++)
        {
            Set(ascending[i], Bytes, i + 1);
            Assert.Equal(i + 1, Limiter.LimitOf(Alice, Bytes));
        }
    }

    [Fact]
    public void A_quota_may_name_a_subject_in_the_form_of_earlier_releases()
    {
        CallContext call = Alice with { Principal = new("1.2.840.113549.1.9.1=#16086140622e74657374,CN=app") };
        Set(new(Default), Bytes, 1);
        Set(new("1.2.840.113549.1.9.1=a@b.test,CN=app"), Bytes, 2);
        Assert.Equal(2, Limiter.LimitOf(call, Bytes));

        Set(new(call.Principal.Name), Bytes, 3);
        Assert.Equal(3, Limiter.LimitOf(call, Bytes));
    }

    [Fact]
    public void The_clients_of_a_user_share_a_bucket_and_pay_off_its_debt()
    {
        Set(new(Default), Bytes, 1000);

        Assert.Equal(0, Limiter.Charge(Alice, Bytes, 1000).TotalSeconds);
        Assert.Equal(3, Limiter.Charge(Alice with { ClientId = "other" }, Bytes, 3000).TotalSeconds);
        Assert.Equal(0, Limiter.Charge(Alice with { Principal = new("bob") }, Bytes, 1000).TotalSeconds);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(1, Limiter.Charge(Alice, Bytes, 0).TotalSeconds);
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal(1, Limiter.Charge(Alice, Bytes, 2000).TotalSeconds);
        Assert.Equal([(Bytes, 2L, TimeSpan.FromSeconds(4))], Limiter.Throttling().Where(each => each.Count > 0));
    }

    [Fact]
    public void Generated_client_ids_beyond_the_limit_share_one_bucket_that_others_do_not()
    {
        Set(new(null, Default), Bytes, 10);
        for (int i = 0; i <= QuotaLimiter.MaxBuckets; i++)
            Assert.Equal(TimeSpan.Zero, Limiter.Charge(Alice with { ClientId = $"{i}" }, Bytes, 10));

        Assert.Equal(1, Limiter.Charge(Alice with { ClientId = "99999" }, Bytes, 10).TotalSeconds);
        Assert.Equal(TimeSpan.Zero, Limiter.Charge(Alice, Bytes, 10));
    }

    [Fact]
    public void All_client_ids_beyond_the_reserve_share_one_bucket()
    {
        Set(new(null, Default), Bytes, 10);
        for (int i = 0; i <= QuotaLimiter.MaxBuckets / 4 * 5; i++)
        {
            string letters = string.Concat($"{i}".Select(digit => (char)(digit - '0' + 'k')));
            Assert.Equal(TimeSpan.Zero, Limiter.Charge(Alice with { ClientId = letters }, Bytes, 10));
        }

        Assert.Equal(1, Limiter.Charge(Alice, Bytes, 10).TotalSeconds);
    }

    [Fact]
    public void Connections_are_delayed_for_up_to_a_second_and_then_closed()
    {
        Set(new(Ip: "0:0:0:0:0:0:0:1"), ClientQuota.ConnectionCreationRate, 2);

        double?[] delays = [.. new int[5].Select(_ => _bench.Dispatcher.ChargeConnection("::1")?.TotalSeconds)];

        Assert.Equal([0, 0, 0.5, 1, null], delays);
        Assert.Equal(TimeSpan.Zero, _bench.Dispatcher.ChargeConnection("192.0.2.1"));
    }

    [Fact]
    public async Task A_producer_gets_its_throttle_time_at_once_and_its_next_request_waits()
    {
        FakePartition partition = _bench.Partitions.Host(_bench.Cluster.AddTopic("orders", 1), 0);
        ProduceRequest request = ProduceHandlerTests.Producing(-1, (0, new string('x', 3000)));
        RequestFrame next = HandlerBench.FrameOf(request, 9, 1);
        Set(new(null, "bench"), Bytes, 1000);

        int throttle = (await _bench.AskAsync(request, 9)).ThrottleTimeMs;
        Assert.InRange(throttle, next.Length - 1000, next.Length - 999);
        Task begun = _bench.Session.BeginAsync(next).AsTask();
        Assert.Single(partition.Produced);

        _time.Advance(TimeSpan.FromMilliseconds(throttle));
        await Eventually.HoldsAsync(() => partition.Produced.Count == 2);
        _bench.Session.End();
        await begun;
    }

    [Fact]
    public async Task A_consumer_gets_about_a_seconds_worth_per_fetch_and_a_throttle_time()
    {
        FakePartition partition = _bench.Partitions.Host(_bench.Cluster.AddTopic("orders", 1), 0);
        for (int i = 0; i < 3; i++)
            partition.Append(1500);
        Set(new(Default), ClientQuota.ConsumerByteRate, 1000);

        FetchResponse response = await _bench.AskAsync(DepartureTests.Fetching(0), 11);

        Assert.Equal((1500, 500), (response.Responses[0].Partitions[0].Records.Length, response.ThrottleTimeMs));
    }

    [Fact]
    public async Task Request_time_is_throttled_on_any_api()
    {
        Set(new(Default), ClientQuota.RequestPercentage, 25);
        _bench.Cluster.Settling = () => _time.Advance(TimeSpan.FromMilliseconds(375));

        Assert.Equal(500, (await _bench.AskAsync(new MetadataRequest(), 9)).ThrottleTimeMs);
    }

    [Theory]
    [InlineData("alice", null, Bytes, 0)]
    [InlineData("alice", null, Bytes, 1.5)]
    [InlineData("alice", null, Bytes, double.NaN)]
    [InlineData("alice", null, Bytes, double.PositiveInfinity)]
    [InlineData("alice", null, ClientQuota.ConnectionCreationRate, 1)]
    [InlineData("", null, Bytes, 1)]
    [InlineData(null, null, Bytes, 1)]
    [InlineData("alice", "::1", Bytes, 1)]
    [InlineData(null, "localhost", ClientQuota.ConnectionCreationRate, 1)]
    public async Task An_invalid_quota_is_not_stored(string? user, string? ip, string key, double value)
    {
        (ErrorCode error, _) =
            await _bench.Services.QuotaService.AlterAsync(Alice, new(user, null, ip), [(key, value)], false);

        Assert.Equal(ErrorCode.InvalidRequest, error);
        Assert.False(Limiter.IsActive);
    }

    [Theory]
    [InlineData(0, "alice", false, 2)]
    [InlineData(0, "alice", true, 1)]
    [InlineData(1, null, false, 1)]
    [InlineData(2, null, false, 3)]
    public async Task Describe_filters_by_component(sbyte match, string? name, bool isStrict, int expected)
    {
        foreach (QuotaEntity entity in (QuotaEntity[])[new("alice"), new("alice", "a"), new(Default), new(null, "a")])
            Set(entity, Bytes, 1);
        var request = new DescribeClientQuotasRequest { Strict = isStrict };
        request.Components.Add(new() { EntityType = "user", MatchType = match, Match = name });

        Assert.Equal(expected, (await _bench.AskAsync(request, 1)).Entries!.Count);
    }

    private void Set(QuotaEntity entity, string key, double value) =>
        _bench.Cluster.Apply(new AccessChanged([], [], [new ClientQuota(entity, key, value)]));
}
