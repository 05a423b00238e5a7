using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;

namespace Broker.Chaos.Harness.Operators.Rules.Steps;

/// <summary>Changes the routes between queues.</summary>
internal static class ExchangeSteps
{
    /// <summary><c>exchange NAME [type=TYPE] [delayed] [alternate=NAME]</c></summary>
    public static async Task<bool> DeclareAsync(RuleContext context, Step step)
    {
        if (context.View.FindExchange(step.Name) is not null)
            return false;

        string type = step.ValueOf("type") ?? "fanout";
        var arguments = step.TableOf(key => key == "alternate" ? "alternate-exchange" : null);
        if (step.Has("delayed"))
            (arguments["x-delayed-type"], type) = (RuleSteps.Json(type), RuleView.DelayedType);
        ExchangeDefinition exchange = new(step.Name, type, context.Host, Arguments: arguments);
        ChangeReview? review = await context.ReviewAsync(
            new(ProposedChange.Create, ProposedChange.Exchange, step.Name) { ExchangeDefinition = exchange });
        if (await context.ChangeAsync(review, () => context.Calls.RunAsync(ExchangeOperations.Declare, new(exchange)))
            is null)
        {
            return false;
        }

        if (step.Has("delayed"))
            context.Queues[$"amq.delayed.{step.Name}"] = new(context.Now);
        return true;
    }

    public static async Task<bool> DeleteAsync(RuleContext context, Step step)
    {
        ChangeReview? review = await context.ReviewAsync(
            new(ProposedChange.Delete, ProposedChange.Exchange, step.Name) { Host = context.Host });
        RemoveDeclarationRequest request = new(step.Name, context.Host, Force: true);
        if (await context.ChangeAsync(review, () => context.Calls.RunAsync(ExchangeOperations.Delete, request)) is null)
            return false;

        if (context.View.DelayQueueOf(step.Name) is { } delays)
        {
            QueueSteps.CheckRemoval(context, step, delays);
            context.Queues.Remove(delays.Name);
        }

        return true;
    }

    /// <summary><c>bind EXCHANGE [to=NAME] [key=KEY]</c></summary>
    public static async Task<bool> BindAsync(RuleContext context, Step step)
    {
        BindingDefinition binding = BindingOf(context, step);
        return await context.ChangeAsync(
            await ReviewAsync(context, ProposedChange.Create, binding),
            () => context.Calls.RunAsync(ExchangeOperations.Bind, new(binding))) is { Changed: true };
    }

    public static async Task<bool> UnbindAsync(RuleContext context, Step step)
    {
        BindingDefinition binding = BindingOf(context, step);
        return await context.ChangeAsync(
            await ReviewAsync(context, ProposedChange.Delete, binding),
            () => context.Calls.RunAsync(ExchangeOperations.Unbind, binding)) is { Changed: true };
    }

    private static Task<ChangeReview?> ReviewAsync(RuleContext context, string action, BindingDefinition binding) =>
        context.ReviewAsync(new(action, ProposedChange.Binding, binding.Source) { BindingDefinition = binding });

    private static BindingDefinition BindingOf(RuleContext context, Step step)
    {
        string to = step.ValueOf("to") ?? "a";
        string type = RuleSteps.IsExchange(to) ? BindingDefinition.Exchange : BindingDefinition.Queue;
        return new(step.Name, to, type, step.ValueOf("key") ?? "a", context.Host);
    }
}
