using Broker.Chaos.Harness.Operators;
using Broker.Chaos.Harness.Production;
using Broker.Chaos.Reports;
using Broker.Client;
using static Broker.Model.Acls.AclOperation;

namespace Broker.Chaos.Harness.Soak;

/// <summary>
/// Runs the random operator as a user with ACLs on its own names. Each sequence has new names, so that no late request
/// reaches the next, and is cleaned up, so that the cluster's state stays bounded.
/// </summary>
/// <param name="duration">How long the faults last.</param>
internal sealed class SoakOperator(ProductionCluster profile, int seed, TimeSpan duration) : ISoakActivity
{
    public const string Prefix = "op.";

    private const int MaxShrinkRuns = 40;

    private static readonly TimeSpan LongRun = TimeSpan.FromMinutes(20);

    /// <summary>The names that some steps use outside the prefix, so that the audits do not see them.</summary>
    private static readonly string[] Scratch =
        [$"vhost-{Prefix}*", $"publish-{Prefix}*", $"replicate-{Prefix}*", $"copy-topic-{Prefix}*"];

    private readonly Tally _tally = new();
    private ClientOptions? _user;
    private string? _violation;
    private int _sequences;

    /// <summary>A short run cannot be expected to reach everything.</summary>
    public IEnumerable<(string Meaning, long Count)> Evidence =>
        from name in new[]
        {
            Tally.Succeeded, Tally.Acknowledged, Tally.Sequences, Tally.Refused, Tally.Found, Tally.DeadLetters,
            Tally.Redriven, Tally.Restored,
        }
        where _tally[name] > 0 || duration >= LongRun || name is Tally.Succeeded or Tally.Acknowledged or Tally.Found
        select ($"operator: {name}", _tally[name]);

    public RunCheck Check => new(
        "operator-violation", "the random operator lost a message, or an operation hung or failed without cause",
        _violation is null ? 0 : 1, _violation is null ? [] : [_violation]);

    public async Task PrepareAsync(CancellationToken token) => _user = await profile.AddUserAsync(
        "operator",
        [
            Grant.Topic($"{Prefix}*", All), Grant.Group($"{Prefix}*", All), Grant.Transaction($"{Prefix}*", All),
            Grant.Subject($"{Prefix}*", All), Grant.Cluster(Describe, Alter, DescribeConfigs, AlterConfigs),
            Grant.Exchange("amq.direct", Read), Grant.Topic("temp-queue.*", Create, Read, Write),
            Grant.Group("temp-queue.*", Read),
            .. Scratch.SelectMany(names =>
                new[] { Grant.Exchange(names, All), Grant.Topic(names, All), Grant.Group(names, All) }),
        ],
        token);

    public Task RunAsync(CancellationToken until) => Task.Factory.StartNew(
        () => SearchAsync(until), CancellationToken.None, TaskCreationOptions.None,
        new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler).Unwrap();

    /// <summary>Runs one sequence as the operator's user, and returns its violation, if any.</summary>
    public async Task<string?> RunOnceAsync(Step[] steps, CancellationToken until)
    {
        await using SocketTransport transport = new(profile, _user!);
        return (await RunAsync(transport, seed, steps, until)).Violation;
    }

    /// <summary>Every sequence ends with its own audit, including the one that the end of the run cuts short.</summary>
    public Task VerifyAsync(CancellationToken token) => Task.CompletedTask;

    private async Task SearchAsync(CancellationToken until)
    {
        await using SocketTransport transport = new(profile, _user!);
        for (int next = seed; _violation is null && !until.IsCancellationRequested; next++)
        {
            Step[] steps = new StepGenerator(next).Draw();
            (_violation, int started) = await RunAsync(transport, next, steps, until);
            if (_violation is null)
                continue;

            Shrinker shrinker = new(steps[..started], _violation, async shorter =>
                until.IsCancellationRequested ? null : (await RunAsync(transport, next, shorter, until)).Violation);
            await shrinker.ShrinkAsync(MaxShrinkRuns);
            _violation = shrinker.Report(next);
        }
    }

    private async Task<(string? Violation, int Started)> RunAsync(
        SocketTransport transport, int sequenceSeed, Step[] steps, CancellationToken until)
    {
        string prefix = $"{Prefix}{++_sequences}.";
        RandomOperator run = new(transport, prefix, sequenceSeed, _tally) { Timeout = TimeSpan.FromMinutes(5) };
        string? violation = await run.RunAsync(steps.TakeWhile(_ => !until.IsCancellationRequested));
        transport.Log($"{prefix} seed {sequenceSeed}: {violation ?? "ok"}; totals: {_tally}");

        // The resources of the first violation stay, for inspection.
        string? cleanup = violation is not null && _violation is null ? null : await run.CleanUpAsync();
        return (violation ?? cleanup, run.Started);
    }
}
