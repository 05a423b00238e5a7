using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>Sets and deletes policies and operator policies.</summary>
internal static class PolicySteps
{
    /// <summary><c>policy NAME [operator] [match=QUEUE] [priority=N] [RULE=VALUE]...</c></summary>
    public static Task<bool> SetAsync(RuleContext context, Step step)
    {
        PolicyDefinition policy = new(
            step.Name, $"^{step.ValueOf("match") ?? "(a|b|c|x|y)"}$",
            step.TableOf(key => key is "match" or "priority" ? null : key), context.Host,
            Priority: (int)(step.NumberOf("priority") ?? 0), IsOperator: step.Has("operator"));
        return ChangeAsync(
            context, new(ProposedChange.Create, ProposedChange.Policy, step.Name) { PolicyDefinition = policy },
            new([policy], []));
    }

    /// <summary><c>delete-policy NAME [operator]</c></summary>
    public static Task<bool> DeleteAsync(RuleContext context, Step step)
    {
        string kind = step.Has("operator") ? ProposedChange.OperatorPolicy : ProposedChange.Policy;
        return ChangeAsync(
            context, new(ProposedChange.Delete, kind, step.Name) { Host = context.Host },
            new([], [new(step.Name, context.Host, step.Has("operator"))]));
    }

    /// <summary>A policy has two dry runs, and both must report its losses.</summary>
    private static async Task<bool> ChangeAsync(
        RuleContext context, ProposedChange change, ChangePoliciesRequest request)
    {
        ChangeReview? review = await context.ReviewAsync(change);
        var validated = await context.ChangeAsync(review, () => RunAsync(request with { ValidateOnly = true }));
        if (validated is null)
            return false;

        bool isChanged = await context.ChangeAsync(review, () => RunAsync(request)) is not null;
        context.IsLossPredicted =
            isChanged && validated.Effects[0].Discards.Count > 0 && review is not { Discards.Count: 0 };
        return isChanged;

        Task<ChangePoliciesResponse> RunAsync(ChangePoliciesRequest each) =>
            context.Calls.RunAsync(ExchangeOperations.ChangePolicies, each);
    }
}
