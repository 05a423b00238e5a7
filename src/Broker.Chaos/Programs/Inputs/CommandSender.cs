namespace Broker.Chaos.Programs.Inputs;

/// <summary>Runs the user's command once for each record. Exit code 0 acknowledges the record.</summary>
/// <param name="offset">Added to each id.</param>
internal sealed class CommandSender(UserCommand command, long offset = 0) : IRecordSender
{
    public async Task<bool> SendAsync(int partition, long id, CancellationToken token) =>
        await command.RunAsync(token, offset + id) is not null;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
