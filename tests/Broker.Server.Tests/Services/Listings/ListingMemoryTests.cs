using Broker.Server.Services.Listings;
using Microsoft.Extensions.Time.Testing;
using Xunit;

namespace Broker.Server.Tests.Services.Listings;

public sealed class ListingMemoryTests
{
    private const long MiB = 1 << 20;

    private readonly FakeTimeProvider _time = new();
    private readonly ListingMemory _memory;

    public ListingMemoryTests() => _memory = new ListingMemory(8 * MiB, _time);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Listings_that_exceed_the_budget_take_turns_until_each_is_sent()
    {
        (Listing first, Listing second) = (New(), New());
        await first.AddAsync(20 * MiB);
        Task waiting = AddAsync(second, 20 * MiB);
        Assert.Equal((20 * MiB, false), (_memory.Used, _memory.WaitsForReaders));

        first.Finish(10 * MiB);
        Assert.Equal((10 * MiB, true), (_memory.Used, _memory.WaitsForReaders));

        first.Dispose();
        await waiting;
        Assert.Equal(20 * MiB, _memory.Used);
        second.Dispose();
        Assert.Equal(0, _memory.Used);
    }

    [Fact]
    public async Task Listings_that_grow_together_all_finish_within_a_bound()
    {
        long peak = 0;

        await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => BuildAsync()));

        Assert.InRange(peak, 12 * MiB, (12 + 8 + 4) * MiB);
        Assert.Equal(0, _memory.Used);

        async Task BuildAsync()
        {
            using Listing listing = New();
            for (int part = 0; part < 48; part++)
            {
                await listing.AddAsync(MiB / 4);
                lock (_time)
                    peak = Math.Max(peak, _memory.Used);
                await Task.Yield();
            }
        }
    }

    [Fact]
    public async Task A_stalled_reader_delays_no_small_or_modest_listing()
    {
        using Listing stalled = New(), large = New(), modest = New(), small = New();
        await stalled.AddAsync(30 * MiB);
        stalled.Finish(30 * MiB);

        Assert.False(AddAsync(large, MiB).IsCompleted);
        Assert.True(AddAsync(modest, MiB / 2).IsCompletedSuccessfully);
        Assert.True(AddAsync(small, ListingMemory.SmallBytes).IsCompletedSuccessfully);
        Assert.Equal((30 * MiB) + (MiB / 2), _memory.Used);
    }

    [Fact]
    public async Task A_listing_that_waits_for_another_broker_delays_none_that_fits()
    {
        using Listing slow = New(), next = New(), fitting = New();
        await slow.AddAsync(0, expected: 100 * MiB);

        Assert.False(AddAsync(next, 9 * MiB).IsCompleted);
        Assert.True(AddAsync(fitting, 8 * MiB).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_listing_takes_no_memory_before_the_earlier_requests_of_its_connection_have_finished()
    {
        var earlier = new TaskCompletionSource();
        using var listing = new Listing(_memory, Token) { UntilNext = () => earlier.Task };
        Task adding = AddAsync(listing, MiB);
        Assert.Equal(0, _memory.Used);

        earlier.SetResult();
        await adding;
        Assert.Equal(MiB, _memory.Used);
    }

    [Fact]
    public async Task Each_refusal_names_its_cause_and_leaves_nothing_reserved()
    {
        Listing holder = New();
        await holder.AddAsync(20 * MiB);
        Task waiting = AddAsync(new Listing(_memory, Token) { RequestBytes = 8 * MiB }, 20 * MiB);

        Assert.StartsWith("Too many requests wait", await RefusalOf(AddAsync(New(), 20 * MiB)));
        Assert.Contains("Name fewer resources", await RefusalOf(AddAsync(New(), 33 * MiB)));
        _time.Advance(ListingMemory.Timeout);
        Assert.Contains("for 30 seconds", await RefusalOf(waiting));

        holder.Dispose();
        Assert.Equal((0, false), (_memory.Used, _memory.HasWaiters));
    }

    private static async Task AddAsync(Listing listing, long bytes) => await listing.AddAsync(bytes);

    private static async Task<string> RefusalOf(Task adding) =>
        (await Assert.ThrowsAsync<ListingRefusedException>(() => adding)).Message;

    private Listing New() => new(_memory, Token);
}
