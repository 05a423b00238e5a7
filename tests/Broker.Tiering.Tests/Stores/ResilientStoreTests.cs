using Broker.Server.Configuration;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Time.Testing;

namespace Broker.Tiering.Tests.Stores;

public sealed class ResilientStoreTests
{
    private static readonly byte[] Data = [1, 2, 3];

    private readonly MemoryBucket _bucket = new(TimeProvider.System);
    private readonly StoreFaults _faults = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_creation_whose_response_is_lost_succeeds_and_keeps_its_buffer()
    {
        _faults.LostResponseRate = 1;
        var time = new FakeTimeProvider();
        using ResilientStore store = Open(time);

        Task<StoreResult> creating = store.CreateAsync("k", Data, Token);
        _faults.Clear();
        time.Advance(TimeSpan.FromSeconds(1));

        Assert.Equal(StoreResult.Ok with { MayStillRead = true }, await creating);
        Assert.False((await store.PutAsync("k", Data, Token)).MayStillRead);
        Assert.True(store.Statistics.Of(StoreOperation.Put) is { Requests: 3, Errors: 1 });
        Assert.Null(store.Statistics.Failure);
    }

    [Fact]
    public async Task An_outage_ends_a_call_after_three_attempts_and_shows_until_a_success()
    {
        _faults.IsDown = true;
        using ResilientStore store = Open(TimeProvider.System);

        StoreResult result = await store.PutAsync("k", Data, Token);
        Assert.Equal((StoreStatus.Unavailable, true), (result.Status, result.MayStillRead));
        Assert.Equal(3, store.Statistics.Of(StoreOperation.Put).Errors);
        Assert.Equal("cannot put memory://bucket/k: injected error", store.Statistics.Failure);

        _faults.Clear();
        (await store.PutAsync("k", Data, Token)).ThrowIfFailed();
        Assert.Null(store.Statistics.Failure);
    }

    [Fact]
    public async Task A_call_that_never_responds_times_out()
    {
        _faults.HangRate = 1;
        using ResilientStore store = Open(TimeProvider.System, TimeSpan.FromMilliseconds(20));

        Assert.Equal(StoreStatus.TimedOut, (await store.HeadAsync("k", Token)).Status);
        Assert.Equal((StoreOperation.Head, 0), (store.Statistics.Slow, store.Statistics.InFlight));
    }

    [Fact]
    public async Task Hung_writes_are_limited_leave_reads_working_and_can_be_cancelled()
    {
        _bucket.Set("k", Data);
        _faults.HangRate = 1;
        using ResilientStore store = Open(new FakeTimeProvider());
        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Token);
        Task[] writes = [.. Enumerable.Range(0, 5).Select(_ => store.PutAsync("w", Data, cancel.Token))];
        Assert.Equal(2, store.Statistics.InFlight);

        _faults.Clear();
        Assert.Equal(Data, (await store.GetAsync("k", Token)).OrThrow());

        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(writes));
        (await store.PutAsync("w", Data, Token)).ThrowIfFailed();
        Assert.Equal(0, store.Statistics.InFlight);
    }

    [Fact]
    public void Symptoms_expire_and_a_missing_object_is_none()
    {
        var time = new FakeTimeProvider();
        var statistics = new StoreStatistics(time);
        statistics.Record(StoreOperation.Head, new StoreResult(StoreStatus.NotFound, "missing"), TimeSpan.Zero);
        Assert.Null(statistics.Failure);

        statistics.Record(StoreOperation.Get, new StoreResult(StoreStatus.Denied, "denied"), TimeSpan.Zero);
        statistics.ReportSpeed(StoreOperation.Get, isSlow: true);
        Assert.Equal(("denied", StoreOperation.Get), (statistics.Failure, statistics.Slow));

        time.Advance(TimeSpan.FromMinutes(1));
        Assert.True(statistics is { Failure: null, Slow: null });
    }

    private ResilientStore Open(TimeProvider time, TimeSpan? timeout = null) => new(
        new FaultyStore(new MemoryStore(_bucket), _faults, time, new Random(1)),
        new RemoteStorageOptions { MaxConcurrentRequests = 2, RequestTimeout = timeout ?? TimeSpan.FromMinutes(1) },
        time,
        new Random(1));
}
