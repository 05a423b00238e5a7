using System.Threading.Channels;

namespace Broker.MetadataQuorum;

/// <summary>
/// The scrub of a voter's log: nothing is read, but the image is written anew from memory, and what lies before it is
/// not needed any more. Else bits that decay in the logs of several voters would be found only when these start again,
/// maybe all at once.
/// </summary>
internal sealed class ImageRenewal(ImageStateMachine machine, QuorumOptions options, QuorumEnvironment environment)
{
    private readonly Channel<bool> _requests = Channel.CreateBounded<bool>(1);

    /// <summary>Writes the image without waiting for the interval. Never blocks.</summary>
    public void Request() => _requests.Writer.TryWrite(true);

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            using ITimer timer = environment.Time.CreateTimer(
                _ => Request(), null, options.RenewalInterval, options.RenewalInterval);
            while (true)
            {
                await _requests.Reader.ReadAsync(stopping);
                machine.Renew();
            }
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
        catch (Exception e)
        {
            environment.Fail(e);
        }
    }
}
