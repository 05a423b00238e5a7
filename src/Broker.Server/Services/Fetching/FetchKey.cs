using Broker.Model;

namespace Broker.Server.Services.Fetching;

/// <summary>A partition as a Fetch request identifies it: by topic name up to version 12, then by topic id.</summary>
internal readonly record struct FetchKey(string Name, TopicId Topic, int Index)
{
    public bool IsOfSameTopic(in FetchKey other) => Topic == other.Topic && Name == other.Name;
}
