using Broker.Chaos.Clusters;
using Broker.Chaos.Workloads;

namespace Broker.Chaos.Runs;

/// <summary>The phase of a run in which clients work and faults are injected.</summary>
internal static class Load
{
    /// <summary>Clients outlast the last fault by this long, so that its write pause is measured in full.</summary>
    private static readonly TimeSpan Tail = TimeSpan.FromSeconds(2);

    /// <summary>Runs one workload's clients, and <paramref name="others"/> beside them.</summary>
    /// <param name="recover">Waits for the cluster after the last fault, while the clients keep working.</param>
    public static Task RunAsync(
        IWorkload workload,
        Stage stage,
        int clients,
        Func<CancellationToken, Task> direct,
        Func<CancellationToken, Task>? others,
        CancellationToken token,
        Func<CancellationToken, Task>? recover = null) =>
        RunAsync([.. ClientsOf(workload, stage, clients), others ?? (_ => Task.CompletedTask)], direct, token, recover);

    public static IEnumerable<Func<CancellationToken, Task>> ClientsOf(IWorkload workload, Stage stage, int count) =>
        Enumerable.Range(0, count)
            .Select<int, Func<CancellationToken, Task>>(each => until => workload.PlayAsync(stage, each, until));

    /// <summary>Runs the clients until <paramref name="direct"/> returns, a task fails, or the token fires.</summary>
    /// <param name="direct">Injects the faults, and has healed them when it returns.</param>
    public static async Task RunAsync(
        IEnumerable<Func<CancellationToken, Task>> clients,
        Func<CancellationToken, Task> direct,
        CancellationToken token,
        Func<CancellationToken, Task>? recover = null)
    {
        using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(token);
        await Task.WhenAll(
        [
            .. clients.Select(GuardAsync),
            GuardAsync(async until =>
            {
                await direct(until);
                await Deadline.SleepAsync(Tail, until);
                await (recover?.Invoke(until) ?? Task.CompletedTask);
                await end.CancelAsync();
            }),
        ]);

        async Task GuardAsync(Func<CancellationToken, Task> run)
        {
            try
            {
                await run(end.Token);
            }
            catch (OperationCanceledException) when (end.IsCancellationRequested)
            {
                // The phase has ended.
            }
            catch
            {
                await end.CancelAsync();
                throw;
            }
        }
    }
}
