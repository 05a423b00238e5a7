using Broker.Protocol.Admin;
using Broker.Protocol.Admin.Exchanges;
using Broker.Protocol.Admin.Protecting;
using static Broker.Simulation.Worlds.Pairs.Trial;

namespace Broker.Simulation.Worlds.Pairs.Operations;

/// <summary>Changes the routes to and from a queue. Each operation returns whether the queue had that route.</summary>
internal static class Routing
{
    /// <summary>A message arrives while the queue is bound, and none after that.</summary>
    public static async Task<bool> BindAsync(Trial trial)
    {
        (Subject queue, PairCalls calls) = (trial.Queue, trial.Calls);
        BindingDefinition binding = new("amq.direct", queue.Name, RoutingKey: queue.Stem, VirtualHost: queue.Host);
        await trial.ChangeAsync(
            Proposal(ProposedChange.Create), () => calls.RunAsync(ExchangeOperations.Bind, new(binding)));
        try
        {
            Require(await PublishAsync(), "the binding routes nothing");
        }
        finally
        {
            await trial.ChangeAsync(
                Proposal(ProposedChange.Delete), () => calls.RunAsync(ExchangeOperations.Unbind, binding));
        }

        return Require(!await PublishAsync(), "the deleted binding still routes");

        ProposedChange Proposal(string action) =>
            new(action, ProposedChange.Binding, binding.Source) { BindingDefinition = binding };

        Task<bool> PublishAsync() =>
            Messaging.WriteAsync(trial, id => calls.PublishAsync(new(binding.Source, queue.Stem, queue.Host), id));
    }

    /// <summary>A delayed exchange is deleted with its queue. A dead-letter exchange leaves the queue.</summary>
    public static async Task<bool> DeleteExchangeAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        queue.IsSpent = (await trial.ChangeAsync(
            new(ProposedChange.Delete, ProposedChange.Exchange, queue.Exchange) { Host = queue.Host },
            () => trial.Calls.RunAsync(ExchangeOperations.Delete, new(queue.Exchange, queue.Host, Force: true))))
            .Changed;
        return queue.IsSpent && (Removing.IsGone(trial) ? trial.Deleted() : trial.RequirePredicted());
    }

    /// <summary>A job that fails afterwards stays, or its loss was predicted, or the topic exists again.</summary>
    public static async Task<bool> DeleteDeadLetterTargetAsync(Trial trial)
    {
        Subject queue = trial.Queue;
        if (queue.Letters is not { } target)
            return false;

        // A subscription gets its topic with the first dead letter.
        if (trial.Calls.Image.FindTopic(target) is null && await Messaging.RejectAsync(trial) is { } first)
        {
            queue.Messages.Remove(first);
            await trial.CollectLettersAsync(first);
        }

        ChangeReview review = await trial.ReviewAsync(new(ProposedChange.Delete, ProposedChange.Topic, target));
        await trial.Calls.DeleteTopicAsync(target);
        await trial.Calls.SettleAsync();
        queue.IsSpent = true;
        if (await Messaging.RejectAsync(trial) is not { } id)
            return true;

        queue.Messages.Remove(id);
        if (review.Discards.Any(each => each.IsSideEffect == true))
            return true;
        if (!await trial.Calls.AwaitAsync(() => trial.Calls.Image.FindTopic(target) is not null))
            await trial.Calls.RunAsync(QueueOperations.Create, new(queue.Id));
        return await trial.CollectLettersAsync(id);
    }
}
