using System.Security.Cryptography;
using System.Text;
using Broker.Protocol.Admin.Replies;

namespace Broker.Chaos.Harness.Operators.Operations;

/// <summary>Opens a reply queue, finds a delivered reply in it, and closes it. A later reply creates nothing.</summary>
internal sealed class Reply() : OperatorAction("reply", weight: 1)
{
    public override string Draw(StepGenerator draw) => $"{Verb} {draw.Name()}";

    public override async Task<Effect?> RunAsync(OperatorContext context, Step step, ClusterView before)
    {
        OperatorCalls calls = context.Calls;
        ReplyQueueRequest queue = new(new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(step.Name))[..16]));
        string name = (await calls.RunAsync(ReplyOperations.Open, queue)).Name;
        SendReplyRequest reply = new(name, "7"u8.ToArray()) { Payload = "price"u8.ToArray() };

        // A late request of an earlier attempt can close or open the queue, so each check is retried.
        try
        {
            if (!(await calls.RunAsync(ReplyOperations.Send, reply)).Delivered || await calls.PeekAsync(name) is [])
                throw new RetryException("the reply is not in its queue");
        }
        catch (RefusalException refusal)
        {
            throw new RetryException(refusal.Message);
        }

        await calls.RunAsync(ReplyOperations.Close, queue);
        if ((await calls.RunAsync(ReplyOperations.Send, reply)).Delivered)
            throw new RetryException("a closed queue has taken a reply");
        return Effect.Any;
    }
}
