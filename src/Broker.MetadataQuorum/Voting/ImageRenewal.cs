using System.Threading.Channels;

namespace Broker.MetadataQuorum;

/// <summary>
/// Takes the place of a scrub for a voter's log: it periodically writes a snapshot of the image from memory, which
/// makes the older files unnecessary. Otherwise bit rot in several voters' logs would be found only when they restart,
/// possibly all at once.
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
