using Broker.Model;

namespace Broker.Server.Services.Fetching;

/// <summary>A partition as a client calls it: by its topic's name up to version 12, by its id from 13 on.</summary>
internal readonly record struct FetchKey(string Name, TopicId Topic, int Index)
{
    public bool IsOfSameTopic(in FetchKey other) => Topic == other.Topic && Name == other.Name;
}
