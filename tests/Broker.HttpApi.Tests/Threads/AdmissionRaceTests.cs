using Broker.HttpApi.Errors;
using Broker.HttpApi.Pipeline;
using Broker.Interleaving;
using Broker.Server.Configuration;
using Broker.Server.Security;

namespace Broker.HttpApi.Tests.Threads;

public sealed class AdmissionRaceTests
{
    private const int AllPlaces = 100_000;

    [Fact]
    public void Requests_return_their_turns_and_places() => Interleavings.Explore(seeds: 400, scenario: async run =>
    {
        // The type of the limits is internal to the server.
        object? limits = Activator.CreateInstance(
            typeof(RequestAdmission).GetConstructors()[0].GetParameters()[0].ParameterType,
            new HttpApiOptions { MaxConcurrentRequests = 1 }, ResourceLimits.Unlimited, 100);
        var admission = (RequestAdmission)Activator.CreateInstance(typeof(RequestAdmission), limits)!;

        await Task.WhenAll(run.Start(RequestAsync), run.Start(RequestAsync), run.Start(RequestAsync));

        await EnterAsync();
        admission.BeginWait(Principal.Anonymous, AllPlaces);
        await EnterAsync();
        Assert.Throws<ProblemException>(() => admission.BeginWait(Principal.Anonymous, AllPlaces));
        await Assert.ThrowsAsync<ProblemException>(EnterAsync);

        Task EnterAsync() => admission.EnterAsync(CancellationToken.None).AsTask();

        async Task RequestAsync()
        {
            await EnterAsync();
            try
            {
                admission.BeginWait(Principal.Anonymous, AllPlaces);
                admission.Leave(Principal.Anonymous, AllPlaces);
            }
            catch (ProblemException)
            {
                admission.Leave(Principal.Anonymous, 0);
            }
        }
    });
}
