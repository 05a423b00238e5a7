using Broker.Metadata.Exchanges;
using Broker.Server.Security;

namespace Broker.Server.Exchanges.Services;

/// <summary>The topics and share groups of declared queues. Methods fail with a <see cref="ReplyException"/>.</summary>
internal interface IReplicatedQueues
{
    /// <summary>Chooses and authorizes the topic's name, and commits the topic with the declaration.</summary>
    Task CreateAsync(CallContext call, QueueDeclaration queue, bool validateOnly);

    /// <param name="ifEmpty">Refuses if the queue has an unfinished message.</param>
    /// <param name="confirm">Runs when the queue takes no more messages, and throws to keep it.</param>
    Task DeleteAsync(CallContext call, QueueDeclaration queue, bool ifEmpty, Func<Task>? confirm);

    /// <summary>Deletes a queue that no broker has seen in use since a timestamp, or else lets it expire.</summary>
    Task AutoDeleteAsync(CallContext self, QueueDeclaration queue, long since);

    /// <summary>Restarts the wait for the queue's expiry.</summary>
    void Touch(QueueDeclaration queue);
}
