// Most of the time they wait for retries and time-outs of the SDK: a few classes do so beside each other.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
