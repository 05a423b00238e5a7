using Broker.Client;
using Broker.Workflows;

namespace Broker.Simulation.Tests.Workflows;

/// <summary>One task for a workflow, on resources with a prefix of their own.</summary>
internal abstract class Trial(WorkflowWorld world, string prefix)
{
    private static readonly long PauseTicks = TimeSpan.FromMilliseconds(20).Ticks;

    /// <summary>What the admin may change beside the workflow, by name.</summary>
    public abstract Dictionary<string, Func<Task>> Disturbances { get; }

    protected WorkflowWorld World => world;

    protected string Prefix => prefix;

    protected Cluster Source => world.Source;

    protected Cluster Target => world.Target;

    public abstract void Prepare();

    /// <summary>Returns the number of steps of a run without faults, which must succeed.</summary>
    public int RunUndisturbed()
    {
        (ClientProcess process, Task<bool> run) = Start();
        RequireSuccess(process, run, "without a fault");
        RequireDone("without a fault");
        return process.Steps;
    }

    /// <summary>Kills each run later than the last one. The run that ends by itself must succeed.</summary>
    /// <returns>The number of kills.</returns>
    public int RunWithKills(int stride)
    {
        for (int kills = 0, step = world.Queue.Random.Next(stride) + 1; ; kills++, step += stride)
        {
            (ClientProcess process, Task<bool> run) = Start();
            if (!Reaches(process, run, step))
            {
                RequireSuccess(process, run, $"after {kills} kills");
                RequireDone($"after {kills} kills");
                return kills;
            }

            world.Note($"kills the workflow at step {step}");
            process.Kill();
            AfterKill();
        }
    }

    /// <summary>Pauses a run at a step, and changes the clusters meanwhile. Step 0 is before its start.</summary>
    /// <param name="name">Null for no change.</param>
    /// <returns>False if the change was too late to count, because the workflow has not acted afterwards.</returns>
    public bool RunDisturbed(string? name, int step)
    {
        Func<Task> change = name is null ? () => Task.CompletedTask : Disturbances[name];
        if (step == 0)
            world.Do(change);
        (ClientProcess process, Task<bool> run) = Start();
        if (step > 0 && !Reaches(process, run, step))
        {
            RequireSuccess(process, run, "without a fault");
            return false;
        }

        string? before = step == 0 ? null : WhilePaused(process, () =>
        {
            world.Note($"{name} at step {step}");
            world.Do(change);
            world.RunFor(TimeSpan.FromMilliseconds(200));
            return Progress();
        });
        if (name is null)
            RequireSuccess(process, run, $"after a pause at step {step}");
        else if (!Finish(process, run))
            return true;
        if (before == Progress())
            return false;
        RequireDone($"after '{name}' at step {step}");
        return true;
    }

    /// <summary>Returns whether the command would exit with 0.</summary>
    protected abstract Task<bool> RunAsync(ClientProcess process);

    /// <summary>Changes whenever the workflow acts.</summary>
    protected abstract string Progress();

    /// <summary>Pairs of what a success promises, and what the clusters really have.</summary>
    protected abstract IEnumerable<(string Expected, string Actual)> Observe();

    protected virtual void AfterKill()
    {
    }

    private void RequireSuccess(ClientProcess process, Task<bool> run, string when) => world.Require(
        Finish(process, run), $"{prefix} fails {when}: {string.Join(" | ", process.Output.TakeLast(5))}");

    private void RequireDone(string when)
    {
        foreach ((string expected, string actual) in Observe())
            world.Require(expected == actual, $"False success {when}: expected {expected}, but found {actual}");
    }

    private (ClientProcess Process, Task<bool> Run) Start()
    {
        ClientProcess process = new(world.Queue, WorkflowWorld.OperatorHost);
        return (process, process.Start(RunOrFailAsync));

        // Any other exception would crash the command.
        async Task<bool> RunOrFailAsync()
        {
            try
            {
                return await RunAsync(process);
            }
            catch (Exception e) when (e is UsageException or RequestException or UnreachableException or IOException)
            {
                process.Report(e.Message);
                return false;
            }
        }
    }

    private bool Reaches(ClientProcess process, Task run, int step)
    {
        world.Require(world.Await("the workflow", () => run.IsCompleted || process.Steps >= step), null);
        return !run.IsCompleted;
    }

    private bool Finish(ClientProcess process, Task<bool> run)
    {
        Reaches(process, run, int.MaxValue);
        process.Kill();
        world.Do(() => Task.CompletedTask);
        return run.GetAwaiter().GetResult();
    }

    private string WhilePaused(ClientProcess process, Func<string> action)
    {
        bool isPaused = true;
        Extend();
        string result = action();
        isPaused = false;
        return result;

        void Extend()
        {
            if (!isPaused)
                return;
            process.Life.PausedUntil = world.Queue.Now + PauseTicks + 1;
            world.Queue.After(PauseTicks, world.Queue.World, "extends a pause", Extend);
        }
    }
}
