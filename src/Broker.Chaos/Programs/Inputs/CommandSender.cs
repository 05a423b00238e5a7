namespace Broker.Chaos.Programs.Inputs;

/// <summary>Runs the user's command once for each record. Exit code 0 acknowledges the record.</summary>
internal sealed class CommandSender(UserCommand command) : IRecordSender
{
    public async Task<bool> SendAsync(int partition, long id, CancellationToken token) =>
        await command.RunAsync(token, id) is not null;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
