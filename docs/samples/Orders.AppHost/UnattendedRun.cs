using Broker.Aspire.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orders.AppHost;

/// <summary>Runs the dashboard's Kill command after the first payments, and ends with the audit's exit code.</summary>
internal static class UnattendedRun
{
    public static async Task<int> RunAsync(DistributedApplication app, IResource audit, BrokerResource broker)
    {
        CancellationToken stopping = app.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await app.StartAsync();
        TaskCompletionSource killed = new();
        Task following = FollowAsync(app, audit, broker, killed, stopping);
        ResourceEvent end = await app.ResourceNotifications.WatchAsync(stopping).FirstAsync(
            change => change.Snapshot.State?.Text == KnownResourceStates.FailedToStart
                || change is { Resource: ProjectResource, Snapshot.ExitCode: > 0 }
                || (change.Resource == audit && change.Snapshot.ExitCode == 0));
        await app.StopAsync();
        await following.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (end.Snapshot.ExitCode == 0 && !killed.Task.IsCompleted)
        {
            Console.WriteLine("Inconclusive: no broker was killed. Raise --orders.");
            return 2;
        }

        Console.WriteLine(end.Snapshot.ExitCode == 0 ? "The audit passed." : $"FAILED: {end.Resource.Name}");
        return end.Snapshot.ExitCode ?? 1;
    }

    private static async Task FollowAsync(
        DistributedApplication app, IResource audit, BrokerResource broker, TaskCompletionSource killed,
        CancellationToken token)
    {
        var log = app.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(audit);
        await foreach (LogLine line in log.SelectMany(lines => lines).WithCancellation(token))
        {
            Console.WriteLine(line.Content);
            if (killed.Task.IsCompleted || !line.Content.Contains("orders are paid", StringComparison.Ordinal))
                continue;
            var result = await app.ResourceCommands.ExecuteCommandAsync(broker, BrokerResource.KillCommand, token);
            if (result.Success)
                killed.SetResult();
            Console.WriteLine(result.Success ? $"{broker.Name} is killed (SIGKILL)." : result.Message);
        }
    }
}
