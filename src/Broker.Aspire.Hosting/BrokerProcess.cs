using System.Diagnostics;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;

namespace Broker.Aspire.Hosting;

/// <summary>Reaches the process that the orchestrator started for a broker.</summary>
internal static class BrokerProcess
{
    public static async Task<ExecuteCommandResult> KillAsync(ExecuteCommandContext context)
    {
        var notifications = context.Services.GetRequiredService<ResourceNotificationService>();
        using Process? process = Find(notifications, context.ResourceName);
        if (process is null)
            return CommandResults.Failure("The broker is not running. Start it first.");
        process.Kill();

        // Start is accepted only after the orchestrator has seen the exit.
        await foreach (ResourceEvent change in notifications.WatchAsync(context.CancellationToken))
        {
            if (change.ResourceId == context.ResourceName && IdOf(change.Snapshot) != process.Id)
                break;
        }

        return CommandResults.Success();
    }

    /// <summary>Null unless the broker is running. The caller disposes the result.</summary>
    public static Process? Find(ResourceNotificationService notifications, string resource)
    {
        if (!notifications.TryGetCurrentState(resource, out ResourceEvent? last) || IdOf(last.Snapshot) is not { } id)
            return null;
        try
        {
            return Process.GetProcessById(id);
        }
        catch (ArgumentException)
        {
            return null; // It has exited since the last report.
        }
    }

    // A stopped resource still lists its last process id, which another program may have by now.
    private static int? IdOf(CustomResourceSnapshot snapshot) =>
        snapshot.State?.Text == KnownResourceStates.Running
        && int.TryParse($"{snapshot.Properties.FirstOrDefault(p => p.Name == "executable.pid")?.Value}", out int id)
        && id > 0 ? id : null;
}
