using Broker.Interleaving.Scheduling;

namespace Broker.Interleaving.Rewriting;

/// <summary>The calls that are inserted into instrumented code. They do nothing outside a scenario's threads.</summary>
public static class Hooks
{
    public static void Step(int site)
    {
        if (ControlledThread.Current is not { AtomicDepth: 0 } thread)
            return;

        thread.Site = Site.Of(site);
        thread.Scheduler.MaybeSwitch(thread.Site.IsSynchronization);
    }

    /// <summary>Fails if two threads are about to use one collection, and one of them writes.</summary>
    public static void Access(object collection, bool isWrite, int site)
    {
        if (collection is null || ControlledThread.Current is not { AtomicDepth: 0 } thread)
            return;

        foreach (ControlledThread other in thread.Scheduler.Threads)
        {
            if (other.Access.Collection == collection && (isWrite || other.Access.IsWrite))
                thread.Scheduler.Fail($"data race on a {collection.GetType().Name}: {Site.Of(site)} and {other.Site}");
        }

        thread.Access = (collection, isWrite);
        Step(site);
        thread.Access = default;
    }

    public static bool Check(bool value, int site) =>
        ControlledThread.Current?.Scheduler.Planted is IgnoredCheck race
        && Site.Of(site) is var at && (at.Method, at.Member) == (race.Method, race.Member)
            ? race.Value
            : value;

    public static void BeginAtomic() => ControlledThread.Current?.AtomicDepth += 1;

    public static void EndAtomic() => ControlledThread.Current?.AtomicDepth -= 1;

    public static void Unregistering(ref CancellationTokenRegistration registration) => AwaitCallbacks([registration]);

    public static void Disposing(object disposable)
    {
        if (disposable is CancellationTokenSource source)
            AwaitCallbacks(RuntimeInternals.LinksOf(source));
        else if (disposable is CancellationTokenRegistration registration)
            AwaitCallbacks([registration]);
    }

    private static void AwaitCallbacks(CancellationTokenRegistration[] registrations)
    {
        int self = Environment.CurrentManagedThreadId;
        ControlledThread.Current?.Scheduler.Block(
            "a cancellation callback",
            () => !registrations.Any(each => RuntimeInternals.IsRunningElsewhere(each, self)));
    }
}
