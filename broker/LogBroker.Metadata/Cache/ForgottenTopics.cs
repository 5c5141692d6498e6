using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Finds out whether a topic that the metadata does not name was deleted and forgotten, or is only newer than this node's metadata (R54 in
/// docs/internals/replication.md). A coordinator may still name a forgotten topic, if it was offline for long. Thread-safe.
/// </summary>
/// <param name="catchUp">Calls back with null once this node has applied all metadata that was committed at the call.</param>
/// <param name="exists">True for a topic in this node's metadata.</param>
internal sealed class ForgottenTopics(Action<Action<BrokerError?>> catchUp, Func<TopicId, bool> exists)
{
    /// <summary>False while the check is under way.</summary>
    private readonly ConcurrentDictionary<TopicId, bool> _isGone = new();

    /// <summary>True if a topic that once existed is known to be gone. The first call only starts the check.</summary>
    public bool Contains(TopicId topic)
    {
        if (exists(topic))
        {
            return false;
        }

        if (_isGone.TryAdd(topic, false))
        {
            catchUp(error => Conclude(topic, isGone: error is null && !exists(topic)));
        }

        return _isGone.GetValueOrDefault(topic);
    }

    /// <summary>Frees the memory. A topic that is still named is checked again.</summary>
    public void Clear() => _isGone.Clear();

    private void Conclude(TopicId topic, bool isGone)
    {
        if (isGone)
        {
            _isGone[topic] = true;
        }
        else
        {
            _isGone.TryRemove(topic, out _);
        }
    }
}
