using System.Diagnostics;
using Broker.Metadata;
using Broker.Model;
using Broker.Server.Controller;
using Broker.Tiering.Stores;
using Microsoft.Extensions.Logging.Abstractions;

namespace Broker.Tiering.Tests.Stores;

/// <summary>A one-broker cluster that consists of its metadata and its claim to a bucket.</summary>
internal sealed class ClaimingCluster : IMetadataLog, IAsyncDisposable
{
    private static readonly BrokerId Self = new(1);

    private readonly CancellationTokenSource _stop = new();
    private readonly Task _running;
    private volatile ClusterImage _image;
    private IMetadataSubscriber? _subscriber;

    /// <param name="image">What the data directory holds. Default: a new cluster.</param>
    /// <param name="missing">Returns the brokers that keep a majority from confirming the claim.</param>
    public ClaimingCluster(
        MemoryBucket bucket, ClusterImage? image = null, StoreFaults? faults = null, Func<BrokerId[]>? missing = null)
    {
        var random = new Random();
        var process = ProcessIncarnation.New(random);
        _image = image ?? NewImage(FeatureLevel.Newest);
        var registered = new BrokerRegistered(Self, default, process, default, [], null, 1, FeatureLevel.Newest);
        _image = _image.Apply([registered], _image.Index + 1);
        var watch = new MetadataWatch(this, TimeProvider.System);
        watch.Begin();
        var store = new FaultyStore(new MemoryStore(bucket), faults ?? new(), TimeProvider.System, new Random());
        Ownership = new StoreOwnership(
            store, this, watch, Self, process, TimeProvider.System, random, NullLogger.Instance)
        {
            FindMissingWitnesses = (_, _) => Task.FromResult(missing?.Invoke() ?? []),
        };
        Store = new OwnedStore(store, Ownership);
        _running = Task.Run(() => Ownership.RunAsync(_stop.Token));
    }

    public StoreOwnership Ownership { get; }

    public IObjectStore Store { get; }

    public ClusterImage Image => _image;

    public MetadataLeadership Leadership => new(Self, 1);

    public static ClusterImage NewImage(int level) =>
        ClusterImage.Empty.Apply([new ClusterCreated(ClusterId.New(new Random()), level)], 1);

    public static async Task UntilAsync(Func<bool> condition)
    {
        long began = Stopwatch.GetTimestamp();
        while (!condition())
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < TimeSpan.FromMinutes(2), "the condition never held");
            await Task.Delay(5, TestContext.Current.CancellationToken);
        }
    }

    public Task UntilOwnerAsync() => UntilAsync(() => Ownership.IsOwner);

    public Task UntilRefusedAsync(string reason) => UntilAsync(() => Ownership.Problem?.Contains(reason) == true);

    public async Task<StoreStatus> PutAsync(string key) =>
        (await Store.PutAsync(key, new byte[1], TestContext.Current.CancellationToken)).Status;

    public ValueTask<ProposeOutcome> ProposeAsync(
        long term, IReadOnlyList<MetadataRecord> records, CancellationToken cancellation)
    {
        _image = _image.Apply(records, _image.Index + 1);
        _subscriber!.Applied(_image, records);
        return new(ProposeOutcome.Committed(_image.Index));
    }

    public ValueTask BarrierAsync(CancellationToken cancellation) => default;

    public ValueTask ResignAsync(CancellationToken cancellation) => default;

    public void Subscribe(IMetadataSubscriber subscriber) => (_subscriber = subscriber).Loaded(_image);

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => _running);
    }
}
