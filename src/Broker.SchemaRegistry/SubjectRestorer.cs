using Broker.SchemaRegistry.Replication;
using Broker.SchemaRegistry.Rules;
using Broker.SchemaRegistry.State;
using Broker.Server.Routing.Schemas;
using Broker.Server.Security;

namespace Broker.SchemaRegistry;

/// <inheritdoc cref="ISubjectRestorer"/>
internal sealed class SubjectRestorer(
    RegistryView view, RegistryWriter writer, Worker worker, SubjectAccess access, TimeProvider time) : ISubjectRestorer
{
    public async Task<List<string>> RestoreAsync(
        CallContext call, IReadOnlyList<TopicCopy> topics, IAsyncEnumerable<KeyValuePair<byte[], byte[]?>> backup,
        bool validateOnly)
    {
        List<string> notes = [];
        long began = time.GetTimestamp();
        RegistryState saved = await Task.Run(() => LoadAsync(backup, call.Timeout / 3, notes), call.Cancellation);
        try
        {
            RegistryState state = await view.SyncAsync(Remaining());
            SubjectCopies plan = await worker.RunAsync(() => Plan(state), call.Cancellation);
            if (!validateOnly && plan.Changes.Count > 0)
            {
                plan = await writer.SubmitAsync(
                    call, "RegisterSchema", (draft, _) => Plan(draft.State).ApplyTo(draft), Remaining());
                foreach (SubjectVersion added in plan.Changes.Select(each => each.Record).OfType<SubjectVersion>())
                    access.Audit(call, "RegisterSchema", added.Subject, $"version={added.Version} id={added.Id}");
            }

            notes.AddRange(plan.Notes);
        }
        catch (RegistryException failure)
        {
            // The records must be restorable while the registry is unavailable or full.
            notes.Add($"{topics[0].Target} may lack its subjects; register them yourself. {failure.Message}");
        }

        return notes;

        // The view and the writer retry through a failover for this long.
        TimeSpan Remaining() => TimeSpan.FromTicks(Math.Max(0, (call.Timeout - time.GetElapsedTime(began)).Ticks));

        SubjectCopies Plan(RegistryState current)
        {
            var copies = new SubjectCopies(current, saved, (operation, name) => access.Allows(call, operation, name));
            foreach (TopicCopy topic in topics)
                copies.Add(topic);
            return copies;
        }
    }

    private async Task<RegistryState> LoadAsync(
        IAsyncEnumerable<KeyValuePair<byte[], byte[]?>> log, TimeSpan timeout, List<string> notes)
    {
        using var expiry = new CancellationTokenSource(timeout, time);
        try
        {
            RegistryState state = RegistryState.Empty;
            await foreach ((byte[] key, byte[]? value) in log.WithCancellation(expiry.Token))
                state = state.Apply(RegistryCodec.Decode(key, value?.AsMemory()));
            return state;
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException)
        {
            notes.Add("The backup's schemas could not be read, so subjects that were deleted since do not return.");
            return RegistryState.Empty;
        }
    }
}
