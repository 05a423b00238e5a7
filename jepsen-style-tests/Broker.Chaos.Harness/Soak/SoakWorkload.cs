using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Chaos.Runs;
using Broker.Chaos.Workloads;

namespace Broker.Chaos.Harness.Soak;

/// <summary>One workload of a soak run. The checkers assume a single workload, so each has its own history.</summary>
internal sealed class SoakWorkload
{
    public SoakWorkload(string name, IWorkload workload, IClientLibrary library, LoadOptions options)
    {
        (Name, Workload) = (name, workload);
        Stage = new(library, Recorder, options.Seed, options.Pause) { Names = new($"{name}.") };
    }

    public string Name { get; }

    public IWorkload Workload { get; }

    public Recorder Recorder { get; } = new(TimeProvider.System);

    public Stage Stage { get; }

    public required int Clients { get; init; }

    /// <summary>The operation that proves the workload's feature, and what to call its successes.</summary>
    public required (string Function, string Meaning) Proof { get; init; }

    /// <summary>A transaction counts only if it wrote.</summary>
    public int CountSuccesses() => Recorder.ToHistory().CompletionsOf(kind =>
        kind.Type == OperationType.Ok && kind.Function == Proof.Function
        && (kind.Function != Functions.Txn || kind.HasAll(Contents.Sends))).Count();
}
