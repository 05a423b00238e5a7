using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;

namespace Broker.Chaos.Workloads.Queues;

/// <summary>The topic to which transactional workers write one record for each job that they accept.</summary>
internal static class JobResults
{
    public const string Topic = "results";

    /// <summary>Accepts a job and writes its result. Throws what clients throw, unless that is committed.</summary>
    public static async Task ProcessAsync(
        Stage stage, IBrokerProducer<byte[], byte[]> producer, Register job, IRecordLock held, bool commit)
    {
        try
        {
            await using IBrokerTransaction transaction = await producer.BeginTransactionAsync();
            transaction.Acknowledge(held, AckType.Accept);
            await producer.PostAsync(
                stage.Names.Topic(Topic), RecordValue.Write(job.Key), RecordValue.Write(job.Value ?? -1));
            if (!commit)
            {
                // Long enough for the brokers to have both.
                await Task.Delay(TimeSpan.FromMilliseconds(30));
                throw new RefusedException("aborted on purpose");
            }

            await transaction.CommitAsync();
        }
        catch (RequestException failure) when (failure.MayHaveBeenWritten)
        {
            throw new InDoubtException(failure.Message, failure);
        }
        catch (Exception failure) when (failure is RequestException or UnreachableException)
        {
            throw new RefusedException(failure.Message, failure);
        }
    }

    /// <summary>Records every committed result. It waits for the transactions that are still open.</summary>
    public static async Task ReadAsync(Stage stage, BrokerClient client, TimeSpan timeout, CancellationToken token)
    {
        ClientProcess process = stage.NewProcess();
        TopicPartition partition = new(stage.Names.Topic(Topic), 0);
        await using Consumer lookup = client.CreateConsumer(new() { Isolation = Isolation.ReadUncommitted });
        await using var consumer = client.CreateConsumer<byte[], byte[]>(new() { Isolation = Isolation.ReadCommitted });
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(token);
        limit.CancelAfter(timeout);
        try
        {
            Dictionary<TopicPartition, Offset> ends =
                new() { [partition] = await lookup.ResolveAsync(partition, StartPosition.Latest, limit.Token) };
            await consumer.AssignAsync([partition], limit.Token);
            await foreach (var record in consumer.ReadUntilAsync(ends, limit.Token))
            {
                Register job = new((int)RecordValue.Read(record.Key), RecordValue.Read(record.Value));
                await process.DoAsync(Jobs.Result, Nothing.Value, () => Task.FromResult<OperationValue>(job));
            }
        }
        catch (Exception e) when (
            e is RequestException or UnreachableException or IOException
                or OperationCanceledException && !token.IsCancellationRequested)
        {
            await process.DoAsync(Jobs.Result, Nothing.Value, () => throw new InDoubtException(e.Message, e));
        }
    }
}
