using Xunit;

namespace Broker.Replication.Tests.Scheduling;

public sealed class RunQueueTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_thread_runs_the_work_that_it_posts_and_deferred_work_last()
    {
        // A turn that is preempted moves to the pool, so the test waits for one that is not.
        await Eventually.BecomesTrue(() =>
        {
            List<string> ran = [];
            int thread = Environment.CurrentManagedThreadId;
            InTurn(() =>
            {
                RunQueue.Post(Record, "deferred", defer: true);
                RunQueue.Post(_ => RunQueue.Post(Record, "nested"), null);
                RunQueue.Post(Record, "ready");
            });
            return ran is ["ready", "nested", "deferred"];

            void Record(object? name)
            {
                if (Environment.CurrentManagedThreadId == thread)
                    ran.Add((string)name!);
            }
        });
    }

    [Fact]
    public void Work_behind_a_blocked_item_runs_on_another_thread()
    {
        using var ran = new ManualResetEventSlim();
        InTurn(() =>
        {
            RunQueue.Post(_ => ran.Set(), null, defer: true);
            Assert.True(ran.Wait(Limit, Token));
        });
    }

    [Fact]
    public async Task Endless_work_frees_the_thread_and_does_not_starve_deferred_work()
    {
        bool isTurnOver = false;
        bool hasDeferredRun = false;
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        InTurn(() =>
        {
            RunQueue.Post(_ => Volatile.Write(ref hasDeferredRun, true), null, defer: true);
            Repeat(null);
        });
        Volatile.Write(ref isTurnOver, true);

        await ended.Task.WaitAsync(Limit, Token);
        Assert.False(RunQueue.IsInTurn);

        void Repeat(object? state)
        {
            if (Volatile.Read(ref isTurnOver) && Volatile.Read(ref hasDeferredRun))
                ended.SetResult();
            else
                RunQueue.Post(Repeat, state);
        }
    }

    [Fact]
    public async Task A_disk_thread_runs_the_round_of_the_loop_that_it_signals()
    {
        string? thread = null;
        var scheduler = new ThreadScheduler();
        using ILoop owner = scheduler.CreateLoop("owner", LoopKind.Pool, () => thread = Thread.CurrentThread.Name);
        ILoop? disk = null;
        using (disk = scheduler.CreateLoop("disk", LoopKind.Disk, () => disk!.RunWithContinuations(owner.Signal)))
        {
            await Eventually.BecomesTrue(() =>
            {
                disk.Signal();
                return Volatile.Read(ref thread) == "disk";
            });
        }
    }

    private static void InTurn(Action action)
    {
        RunQueue.OfThread.BeginTurn();
        try
        {
            action();
        }
        finally
        {
            RunQueue.OfThread.FinishTurn();
        }
    }
}
