using Broker.Chaos.Harness.Soak.Resources;
using Broker.Chaos.Reports;
using Xunit;

namespace Broker.Chaos.Tests.Soak.Resources;

public sealed class ResourceUseTests
{
    private const long MiB = 1 << 20;
    private const int HalfHour = 1800;

    [Fact]
    public void Warm_up_cycles_and_bursts_are_flat() => Assert.Empty(Failures(Healthy(HalfHour)));

    [Theory]
    [InlineData("memory", 100, 0, 0)]
    [InlineData("descriptors", 0, 180, 0)]
    [InlineData("disk", 0, 0, 25)]
    public void A_leak_is_rejected_despite_the_noise(string resource, long memory, int descriptors, long disk)
    {
        RunCheck check = Assert.Single(Failures(Healthy(HalfHour).Select(at => at with
        {
            Memory = at.Memory + (memory * MiB * Second(at) / HalfHour),
            Descriptors = at.Descriptors + (descriptors * Second(at) / HalfHour),
            Disk = at.Disk + (disk * MiB * Second(at) / HalfHour),
        })));

        Assert.Equal("resource-growth", check.Name);
        Assert.StartsWith($"broker 1: {resource} grew from ", Assert.Single(check.Details), StringComparison.Ordinal);
    }

    [Fact]
    public void A_leak_that_begins_late_is_rejected() => Assert.Equal("resource-growth", Assert.Single(Failures(
        Healthy(HalfHour).Select(at => at with { Memory = at.Memory + (Math.Max(0, Second(at) - 1200) * MiB / 4) })))
        .Name);

    [Fact]
    public void A_restart_does_not_hide_a_leak()
    {
        RunCheck check = Assert.Single(Failures(Healthy(HalfHour).Select(at => at with
        {
            Process = Second(at) / 900,
            Memory = (100 * MiB) + (Second(at) % 900 * MiB / 10),
        })));

        Assert.Equal(("resource-growth", 2), (check.Name, check.Count));
    }

    [Fact]
    public void Disk_use_is_followed_across_restarts()
    {
        IEnumerable<ResourceSample> restarted = Healthy(HalfHour).Select(at => at with
        {
            Broker = 2,
            Process = 100 + (Second(at) / 60),
            Memory = Second(at) % 60 * 2 * MiB,
            Disk = at.Disk + (Second(at) * MiB / 60),
        });

        RunCheck check = Assert.Single(Failures([.. Healthy(HalfHour), .. restarted]));

        Assert.StartsWith("broker 2: disk grew", Assert.Single(check.Details), StringComparison.Ordinal);
    }

    [Fact]
    public void A_long_run_without_a_long_lived_process_fails()
    {
        RunCheck check = Assert.Single(Failures(Healthy(HalfHour).Select(at => at with { Process = Second(at) / 60 })));

        Assert.Equal(("growth-unchecked", 3), (check.Name, check.Count));
    }

    [Fact]
    public void A_short_run_reports_that_growth_is_unchecked()
    {
        RunCheck check = Assert.Single(Checks(Healthy(120), 120), check => check.Count > 0);

        Assert.Equal("growth-unchecked", check.Name);
        Assert.NotNull(check.Allowed);
    }

    [Fact]
    public void A_leak_in_the_heap_is_rejected_while_resident_memory_is_flat()
    {
        RunCheck check = Assert.Single(Failures(Healthy(HalfHour).Select(
            at => at with { Heap = at.Heap with { Live = at.Heap.Live + (Second(at) * MiB / 60) } })));

        Assert.StartsWith("broker 1: live heap grew", Assert.Single(check.Details), StringComparison.Ordinal);
    }

    [Fact]
    public void A_live_heap_that_was_never_reported_fails() => Assert.Equal(
        "growth-unchecked", Assert.Single(Failures(Healthy(HalfHour).Select(at => at with { Heap = default }))).Name);

    [Fact]
    public void A_broker_that_the_kernel_killed_fails_the_run() => Assert.Contains(
        new ResourceUse([], default, 512 * MiB) { Killed = [2] }.Checks(),
        check => check is { Name: "memory-limit", Count: 1, Allowed: null });

    [Fact]
    public void The_memory_limit_applies_to_peaks_after_the_load()
    {
        ResourceSample last = Healthy(HalfHour).Last() with { Time = TimeSpan.FromHours(1), PeakMemory = 513 * MiB };

        RunCheck check = Assert.Single(Failures([.. Healthy(HalfHour), last]));

        Assert.Equal(("memory-limit", "broker 1 used 513.0 MiB"), (check.Name, Assert.Single(check.Details)));
    }

    private static int Second(ResourceSample sample) => (int)sample.Time.TotalSeconds;

    private static IEnumerable<RunCheck> Checks(IEnumerable<ResourceSample> samples, int seconds) =>
        new ResourceUse([.. samples], (TimeSpan.Zero, TimeSpan.FromSeconds(seconds)), 512 * MiB).Checks();

    private static RunCheck[] Failures(IEnumerable<ResourceSample> samples) =>
        [.. Checks(samples, HalfHour).Where(check => check is { Count: > 0, Allowed: null })];

    /// <summary>Warms up for five minutes, has a cycle of a minute, and a burst in its last two minutes.</summary>
    private static IEnumerable<ResourceSample> Healthy(int seconds) =>
        from second in Enumerable.Range(0, seconds)
        let level = Math.Min(second, 300) + (second % 60) + (second > HalfHour - 120 ? 400 : 0)
        let memory = (40 * MiB) + (level * MiB / 3)
        select new ResourceSample(TimeSpan.FromSeconds(second), 1, 7, memory, memory, 50 + level, level * MiB / 10)
        {
            Heap = new(memory / 4, memory / 2, 0),
        };
}
