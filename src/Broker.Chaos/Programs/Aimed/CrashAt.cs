using Broker.Chaos.Programs.Traffic;

namespace Broker.Chaos.Programs.Aimed;

/// <summary>Kills the first instance that reaches a moment.</summary>
/// <param name="moments">In order of preference: the first one that the program has ever reached is used.</param>
internal sealed class CrashAt(string name, string when, string requirement, params Moment[] moments) : AimedFault
{
    public override string Name => name;

    public override string Description => $"SIGKILL to the program {when}";

    public override string Requirement => requirement;

    protected override Moment Moments => moments.Aggregate((all, each) => all | each);

    public static CrashAt BeforeCommit() => new(
        "crash-before-commit", "between its output and its commit", "commit outside transactions", Moment.Commit);

    public static CrashAt InTransaction() => new(
        "crash-in-transaction", "just before a transaction commits", "commit transactions", Moment.TransactionCommit);

    public static CrashAt BeforeResponse() => new(
        "crash-before-response",
        "when its transaction or write is stored, just before the response",
        "write with acknowledgements",
        Moment.TransactionStored,
        Moment.OutputStored);

    protected override async Task<string?> InjectAsync(UserProgram program, Random dice)
    {
        ProgramTraffic traffic = program.Traffic;
        using Trap trap = traffic.Hold(moments.FirstOrDefault(moment => traffic.Seen.HasFlag(moment), Moments));
        return await KillAsync(program, await WaitForAsync(trap, program));
    }
}
