using Broker.Model;

namespace Broker.Server.Transactions.Verifying;

/// <summary>A partition leader's pending request to add its partition to a producer's transaction.</summary>
internal sealed class Admission(ProducerId producer, short epoch, TopicPartition partition)
{
    private readonly TaskCompletionSource<VerificationReply> _answer =
        new(TaskCreationOptions.RunContinuationsAsynchronously);

    public ProducerId Producer => producer;

    public short Epoch => epoch;

    public TopicPartition Partition => partition;

    public Task<VerificationReply> Answered => _answer.Task;

    public void Answer(VerificationReply reply) => _answer.SetResult(reply);
}
