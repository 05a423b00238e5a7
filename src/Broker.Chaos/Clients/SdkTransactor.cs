using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Clients;

/// <summary>
/// Transactions on the SDK. One producer serves the whole run, and a failed commit is recorded as the SDK reports it,
/// so the checkers test both its recovery and <see cref="RequestException.MayHaveBeenWritten"/>.
/// </summary>
internal sealed class SdkTransactor(BrokerClient client, ProducerOptions options) : ITransactor, ITransaction
{
    private readonly IBrokerProducer<byte[], byte[]> _producer = client.CreateProducer<byte[], byte[]>(options);
    private SdkMember? _member;

    public Task TransactAsync(Func<ITransaction, Task> act) => RunAsync(null, act);

    public Task TransactAsync(IGroupMember member, Func<ITransaction, Task> act) => RunAsync((SdkMember)member, act);

    public async Task<long?> SendAsync(TopicPartition partition, long value)
    {
        RecordPosition at = await _producer.SendAsync(
            new(partition.Topic, null, RecordValue.Write(value)) { Partition = partition.Partition });
        return at.Offset.Value < 0 ? null : at.Offset.Value;
    }

    // The SDK sends the offsets as part of the commit.
    public Task CommitOffsetsAsync(IGroupMember member) => member == _member
        ? Task.CompletedTask
        : throw new InvalidOperationException("pass the member to TransactAsync");

    public async ValueTask DisposeAsync()
    {
        await _producer.DisposeAsync();
        await client.DisposeAsync();
    }

    private async Task RunAsync(SdkMember? member, Func<ITransaction, Task> act)
    {
        _member = member;
        bool isCommitting = false;
        try
        {
            await using IBrokerTransaction transaction = await (member is null
                ? _producer.BeginTransactionAsync()
                : _producer.BeginTransactionAsync(member.Consumer));
            await act(this);
            isCommitting = true;
            await transaction.CommitAsync();
        }
        catch (RequestException failure) when (isCommitting && failure.MayHaveBeenWritten)
        {
            throw new InDoubtException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException or InDoubtException
            or ObjectDisposedException) // client-kill disposes the member
        {
            throw new RefusedException(failure.Message, failure);
        }
    }
}
