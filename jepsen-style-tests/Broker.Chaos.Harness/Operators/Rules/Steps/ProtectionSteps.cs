using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>Protects a name in the virtual host, and lifts that protection.</summary>
internal static class ProtectionSteps
{
    /// <summary>The name that stands for the virtual host's prefix.</summary>
    public const string All = "all";

    public static string NameOf(RuleContext context, Protection protection) =>
        protection.IsPrefix ? All : protection.Name[(context.Host.Length + 1)..];

    public static async Task<bool> AddAsync(RuleContext context, Step step) =>
        (await context.RetryAsync(() => context.Calls.RunAsync(ProtectionOperations.Add, RequestOf(context, step))))
            .Changed;

    public static async Task<bool> RemoveAsync(RuleContext context, Step step) =>
        (await context.RetryAsync(() => context.Calls.RunAsync(ProtectionOperations.Remove, RequestOf(context, step))))
            .Changed;

    private static ChangeProtectionRequest RequestOf(RuleContext context, Step step) =>
        new(step.Name == All ? new($"{context.Host}.", IsPrefix: true) : new($"{context.Host}.{step.Name}"));
}
